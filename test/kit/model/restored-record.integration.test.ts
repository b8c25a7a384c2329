import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Step } from './draw.ts'
import { works } from './k3s-cluster.ts'
import { runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'
import { type ClusterName, HOUR } from './specs.ts'

describe('a database that is behind its hosts', { timeout: 120_000 }, () => {
  let template: ModelSite
  beforeAll(async () => void (template = await ModelSite.createTemplate()), 120_000)
  afterAll(() => template.removeTemplate())

  const afterRestore = async (missed: readonly Step[], inspect: (site: ModelSite) => Promise<void>) =>
    expect(
      await runSequence(template, ['backup home', ...missed, 'restore home', 'wait home'], inspect),
    ).toBeNull()

  const recordOf = (site: ModelSite, cluster: ClusterName) =>
    site
      .membersOf(cluster)
      .map(({ id, name }) => `${name} ${String(site.state.clusters.get(cluster)?.resolved.node[id]?.ip)}`)

  it.each<[string, ClusterName, Step[]]>([
    ['a repair', 'home', ['repair home', 'wait home']],
    ["a server's new address", 'home', ['lease home 1', 'hour home']],
    ["the only server's new address", 'edge', ['lease edge 0', 'hour edge']],
    ["a snapshot's restore", 'home', ['restore-snapshot home', 'hour home']],
  ])('accepts %s without a run', (_, cluster, missed) =>
    afterRestore(missed, async (site) => {
      const world = site.siteOf(cluster)
      const working = world.machines.filter((one) => works(world, one))
      expect(recordOf(site, cluster)).toEqual(working.map(({ name, ip }) => `${name} ${ip}`))
      expect(site.state.clusters.get(cluster)?.resolved.incarnation).toBe(world.k3s.incarnation)
      expect(site.state.runs.get(cluster)?.startedAt).toBeLessThan(site.restore?.at ?? 0)
      expect(await site.peek('status', cluster)).toContain(`${cluster} is healthy`)
      expect(await site.must('apply', cluster, '--yes')).not.toContain('Approved')
    }),
  )

  it('keeps an agent that has enrolled since, and gives it the labels that the spec selects', () =>
    afterRestore(['grow edge', 'wait edge'], async (site) => {
      const agent = site.world.machines.at(-1)
      expect(site.membersOf('edge')).toContain(agent)
      expect(site.state.hosts.get(agent?.id ?? '')?.labels).toEqual({ site: 'edge', role: 'agent' })
    }))

  it('takes no host back to its spec by itself, and says so until a person applies one', () =>
    afterRestore(['apply home', 'wait home'], async (site) => {
      const [, second] = site.membersOf('home')
      second.ip = '10.0.0.99'
      await site.pass(HOUR)
      expect(site.membersOf('home').map(({ startedChange }) => startedChange)).toEqual([101, 101, 101])
      const status = await site.peek('status', 'home')
      expect(status).toContain('a later spec of home has been applied on')
      expect(status).not.toContain('drover apply home')

      await site.must('apply', '-f', site.writeSpec('home', site.specOf('home', { change: 101 })), '--yes')
      await site.pass(HOUR)
      expect(await site.peek('status', 'home')).toContain('home is healthy')
      second.ip = '10.0.0.98'
      await site.pass(HOUR)
      expect(works(site.siteOf('home'), second)).toBe(true)
    }))
})
