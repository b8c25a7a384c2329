import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hostSeedOf, isFleetSeed, type Step } from './draw.ts'
import { OUTDATED_SEQUENCES } from './outdated-sequences.ts'
import { RARE_SEQUENCES } from './rare-sequences.ts'
import { checkSeed, runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'
import { UNFINISHED_SEQUENCES } from './unfinished-sequences.ts'

const COUNT = Number(process.env['DROVER_MODEL_SEQUENCES'] ?? 500)

const SEEDS = Array.from({ length: COUNT }, (_, seed) => seed).filter((seed) => !isFleetSeed(seed))

describe.each([...Map.groupBy(SEEDS, hostSeedOf)])(
  "a cluster's life, on the hosts of seed %i",
  (hostSeed, seeds) => {
    let template: ModelSite
    beforeAll(async () => void (template = await ModelSite.createTemplate(hostSeed)))
    afterAll(() => template.removeTemplate())

    it.each(Object.entries({ ...RARE_SEQUENCES, ...OUTDATED_SEQUENCES, ...UNFINISHED_SEQUENCES }))(
      '%s',
      async (_, steps) => {
        expect(await runSequence(template, steps)).toBeNull()
      },
    )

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

    it("a drill after a change of the recovery key doesn't read a copy that is being deleted", async () => {
      const steps: Step[] = ['replace-key edge', 'uncordon edge', 'drill home', 'wait home']
      const broken = await runSequence(template, steps, async (site) => {
        expect((await site.cli('status', 'home')).out).toMatch(/^home is healthy/)
      })
      expect(broken).toBeNull()
    })

    it('an upgrade that a drain has interrupted runs in its window', async () => {
      const steps: Step[] = ['upgrade home', 'drain home', 'hour home', 'window-opens home', 'wait home']
      const broken = await runSequence(template, steps, async (site) => {
        await site.pass(3_600_000)
        expect(site.state.specRuns.get('home')).toMatchObject({
          approvedPlanId: expect.any(String) as string,
          state: { kind: 'done' },
        })
      })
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
