import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readRuns } from '../../../packages/coordinator/src/store/runs.ts'
import { findPrintedCommands, splitAdvice } from '../printed-commands.ts'
import { typeLine } from './follow-advice.ts'
import { isApiUp, works } from './k3s-cluster.ts'
import { runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'
import { type ClusterName, HOUR } from './specs.ts'
import { STOPPED_SEQUENCES } from './stopped-sequences.ts'

describe('a cluster with an unfinished run', { timeout: 120_000 }, () => {
  let template: ModelSite
  beforeAll(async () => void (template = await ModelSite.createTemplate()), 120_000)
  afterAll(() => template.removeTemplate())

  it.each(Object.entries(STOPPED_SEQUENCES))('%s', async (_, steps) => {
    const cluster = steps[0].split(' ')[1] as ClusterName
    const broken = await runSequence(template, steps, async (site, _effective, scope) => {
      const runs = await readRuns(site.coordinator.context.db, { cluster })
      const unfinished = runs.filter(({ state }) => state.kind !== 'done')
      expect(unfinished).not.toEqual([])
      expect(unfinished.map(({ origin, state }) => `${origin} ${state.kind}`)).not.toContain(
        'user superseded',
      )
      // The move of all etcd members needs one command, which must work although the obstacle lasts.
      if (!isApiUp(site.siteOf(cluster))) {
        const [command] = splitAdvice(await site.peek('status', cluster)).flatMap(findPrintedCommands)
        await typeLine({ ...scope, cluster }, command)
        await site.pass(HOUR)
      }
      const world = site.siteOf(cluster)
      const down = site.membersOf(cluster).filter((one) => one.facts.k3s?.wasActive && !works(world, one))
      expect([down.map(({ name }) => name), site.losses]).toEqual([[], []])
    })
    expect(broken).toBeNull()
  })
})
