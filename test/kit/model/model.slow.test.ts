import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hostSeedOf, type Step } from './draw.ts'
import { checkSeed, runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'

const COUNT = Number(process.env['DROVER_MODEL_SEQUENCES'] ?? 500)

/** Short sequences that once broke a promise. */
const RARE_SEQUENCES: Readonly<Record<string, readonly Step[]>> = {
  'a cluster with a waiting upgrade is shut down, and returns behind a new router': [
    'upgrade home',
    'shutdown home',
    'router home',
    'power-on home',
  ],
  'the advice works when a server dies while the whole cluster moves': [
    'router home',
    'plan home',
    'approve home',
    'repair home 1',
  ],
  'a cluster moves although a server went off at its new address': ['router home', 'off home 0'],
  'a cluster moves although a lost server has yet to leave': ['repair home 2', 'cancel home', 'lease home 1'],
  'a cluster moves although a server that is off has a newer k3s': [
    'link-down home 0',
    'upgrade home',
    'router home',
    'off home 2',
    'cancel home',
  ],
  'a server that is being replaced returns at a new address': [
    'declare-off home 1',
    'lease home 1',
    'hour home',
    'off home 0',
    'shutdown home',
  ],
  'a server that missed a move and was replaced can replace the next': [
    'off home 1',
    'router home',
    'wait home',
    'apply home',
    'hour home',
    'hour home',
    'lose-host home',
  ],
  'a moved server whose only peer is lost gets advice that works': [
    'off home 1',
    'router home',
    'wait home',
    'apply home',
    'wait home',
    'lose-host home',
    'lease home 0',
  ],
  'a move that has stopped halfway ends although a lost server has yet to leave': [
    'repair home',
    'cancel home',
    'router home',
    'clock-ahead home 1',
    'wait home',
    'apply home',
    'wait home',
  ],
  'a cluster moves although a server went off in the middle of a step': [
    'window-opens home',
    'declare-off home',
    'router home',
    'days home',
  ],
  'a replaced server that returns while an upgrade waits can replace the next': [
    'off home 1',
    'hour home',
    'hour home',
    'upgrade home',
    'lose-host home',
  ],
  'a restored database that has missed a repair and a patch gets advice that works': [
    'backup home',
    'repair home',
    'upgrade home',
    'window home',
    'restore home',
  ],
  'the database is restored from before a move that a server has missed': [
    'backup home',
    'off home 1',
    'router home',
    'wait home',
    'apply home',
    'wait home',
    'restore home',
    'on home 1',
  ],
  'the database is restored in the middle of a move': [
    'backup home',
    'early-move home 0',
    'tick home',
    'tick home',
    'tick home',
    'restore home',
  ],
  'a cluster moves right after a repair has removed its lost server': [
    'off home 0',
    'window-opens home',
    'router home',
    'repair home',
  ],
  'a server loses its address while a run is about to start its k3s': [
    'early-move home 5',
    'declare-off home 1',
    'renewal home',
    'upgrade home',
    'power-cut home',
    'lease home 5',
    'links-up home',
  ],
  'a replaced server returns to a database from before its repair': [
    'backup home',
    'off home 0',
    'window home',
    'lose-host home',
    'restore home',
  ],
  'a server is lost after a move that the restored database predates': [
    'backup home',
    'router home',
    'wait home',
    'apply home',
    'wait home',
    'lose-host home',
    'restore home',
  ],
  'the restored database predates a repair and a move': [
    'backup home',
    'repair home',
    'router home',
    'wait home',
    'apply home',
    'wait home',
    'restore home',
  ],
  'a stopped run needs an agent that has a new address': [
    'early-move edge 3',
    'hour edge',
    'early-move edge 0',
    'lease edge 3',
    'early-move edge 5',
    'pause edge',
  ],
  'the restored database predates a move for which one address changed': [
    'backup home',
    'lease home 1',
    'lose-host home',
    'upgrade home',
    'restore home',
  ],
  'a server dies while a move sets its old data aside': [
    'off home 4',
    'early-move home 1',
    'early-move home 1',
    'lose-host home',
    'power-cut home',
    'repair home',
    'power-on home',
  ],
  'the first server dies in a move, before the others have joined it': [
    'off home 0',
    'router home',
    'apply home',
    'tick home',
    'tick home',
    'tick home',
    'tick home',
    'tick home',
    'tick home',
    'tick home',
    'tick home',
    'tick home',
    'lose-host home',
  ],
  'a cancelled move ends although a server without data is lost': [
    'early-move home 1',
    'cancel home',
    'wait home',
    'repair home',
  ],
  'a server moves, and the restored database predates the repair of another': [
    'backup home',
    'repair home',
    'wait home',
    'restore home',
    'lease home 1',
  ],
}

const SEEDS = Array.from({ length: COUNT }, (_, seed) => seed)

describe.each([...Map.groupBy(SEEDS, hostSeedOf)])(
  "a cluster's life, on the hosts of seed %i",
  (hostSeed, seeds) => {
    let template: ModelSite
    beforeAll(async () => void (template = await ModelSite.createTemplate(hostSeed)))
    afterAll(() => template.removeTemplate())

    it.each(Object.entries(RARE_SEQUENCES))('%s', async (_, steps) => {
      expect(await runSequence(template, steps)).toBeNull()
    })

    it("a drill is skipped if the host with the backup's copy goes off", async () => {
      const broken = await runSequence(
        template,
        ['drill home', 'power-cut home', 'wait home'],
        async (site) => {
          expect((await site.cli('status', 'home')).out).toContain('restore drill of home was skipped')
        },
      )
      expect(broken).toBeNull()
    })

    it("a server that has missed a move doesn't count towards the quorum", async () => {
      const steps: Step[] = [
        'early-move home 2',
        'power-cut home',
        'lease home 1',
        'lose-host home',
        'power-on home',
        'hour home',
      ]
      const broken = await runSequence(template, steps, async (site) => {
        expect((await site.cli('status', 'home')).out).toContain('The control plane of home is running')
      })
      expect(broken).toBeNull()
    })

    it('a cluster can be shut down although the restored database predates its move', async () => {
      const steps: Step[] = [
        'backup home',
        'router home',
        'wait home',
        'apply home',
        'wait home',
        'restore home',
        'shutdown home',
      ]
      const broken = await runSequence(template, steps, async (site) => {
        expect(site.membersOf('home').map(({ power }) => power)).toEqual(['off', 'off', 'off'])
      })
      expect(broken).toBeNull()
    })

    it.each(seeds)('the sequence of seed %i breaks no promise', async (seed) => {
      expect(await checkSeed(template, seed)).toBeNull()
    })
  },
)
