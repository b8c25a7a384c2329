import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { pendingVolumeRestoreOf } from '../../../packages/coordinator/src/backups/volumes/pending-restore.ts'
import type { Step } from './draw.ts'
import { boot } from './machine.ts'
import { runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'

const volumeOf = ({ world }: ModelSite) => world.k3s.edge.volume
const type = (site: ModelSite, line: string) => site.cli(...line.split(' '))

describe('a volume and its host', () => {
  let template: ModelSite
  beforeAll(async () => {
    template = await ModelSite.createTemplate()
  }, 120_000)
  afterAll(() => template.removeTemplate())

  const after = async (steps: readonly Step[], inspect: (site: ModelSite) => Promise<unknown>) =>
    expect(await runSequence(template, steps, inspect)).toBeNull()

  it("a move ends with the claim's pods ready on another host", () =>
    after([], async (site) => {
      const move = 'volume move edge --from edge-2'
      expect((await type(site, `${move} --wait`)).out).toContain('The pods of these volumes are ready')
      expect(volumeOf(site)).toMatchObject({ node: 'edge-1', isStopped: false })
      expect(await type(site, move)).toMatchObject({ code: 0, out: 'No claim is left to move.\n' })
    }))

  it('a moved claim keeps its volume when a snapshot from before the move is restored', () =>
    after([], async (site) => {
      const [snapshot] = /manual-\w+/.exec((await type(site, 'snapshot create edge --wait')).out) ?? []
      await site.pass(60_000)
      await type(site, 'volume move edge shop/data --wait')
      const { name } = volumeOf(site)
      site.namedLosses.add('the writes since a snapshot')
      expect(await type(site, `restore edge --snapshot ${snapshot} --confirm edge --wait`)).toMatchObject({
        code: 0,
      })
      expect(volumeOf(site)).toMatchObject({ name, node: 'edge-1' })
    }))

  it('a workload starts again where it was if a host of its move goes off', () =>
    after(['volume-move edge 0'], async (site) => {
      for (let ticks = 0; ticks < 50 && !volumeOf(site).isStopped; ticks += 1) await site.tick()
      expect(volumeOf(site).isStopped).toBe(true)
      Object.assign(site.siteOf('edge').machines[1] ?? {}, { isLinkDown: true })
      await site.pass(300_000)
      await site.pass(60_000)
      expect(volumeOf(site)).toMatchObject({ node: 'edge-2', isStopped: false })
      Object.assign(site.siteOf('edge').machines[1] ?? {}, { isLinkDown: false })
      await site.pass(120_000)
      expect((await type(site, 'status edge')).out).toContain(
        'continue with: drover volume move edge shop/data',
      )
    }))

  it('the volumes of a host count as lost once it is declared off, and its old folder is reported when it is back', () =>
    after(['off edge 1', 'wait edge'], async (site) => {
      const restore = 'volume restore edge --lost --wait'
      expect((await type(site, restore)).err).toContain('first run drover declare-off edge-2')
      await site.api('POST /api/v1/hosts/edge-2/declare-off', {})
      await site.pass(60_000)
      site.namedLosses.add('shop/data')
      expect(await type(site, restore)).toMatchObject({ code: 0 })
      expect(volumeOf(site).node).toBe('edge-1')
      boot(site.siteOf('edge').machines[1], site.now)
      await site.pass(900_000)
      expect((await type(site, 'status edge')).out).toContain(
        'edge-2 still has an earlier volume of shop/data',
      )
    }))

  it.each(['home', 'edge'] as const)(
    'a host of %s that hangs is not called down, and its last report is shown',
    (cluster) =>
      after([], async (site) => {
        const [, host] = site.siteOf(cluster).machines
        Object.assign(host, { power: 'off', isHung: true })
        await site.pass(120_000)
        const { out } = await type(site, `status ${cluster}`)
        expect(out).toMatch(/-2 is not responding[^]*Its last report[^]*power-cycle/)
        expect(out).not.toMatch(/\bdown since|permanently lost|declare-off/)
      }),
  )

  it("a reboot soon after an upgrade isn't reported as pods that the upgrade broke", () =>
    after([], async (site) => {
      const [, host] = site.siteOf('home').machines
      host.facts = { ...host.facts, latePods: ['shop/web (Error)'] }
      await site.pass(6 * 60_000)
      expect((await type(site, 'status home')).out).toContain('shop/web')
      await site.must('reboot', 'home-3', '--yes')
      await site.tick()
      expect((await type(site, 'status home')).out).not.toContain('shop/web')
      host.facts = { ...host.facts, latePods: [] }
    }))

  it("a replica that is starting after a later change isn't reported as a pod that an upgrade broke", () =>
    after(['hour home', 'apply home'], async (site) => {
      const [, host] = site.siteOf('home').machines
      while (site.state.runs.get('home').state.kind !== 'done') await site.tick()
      host.facts = {
        ...host.facts,
        latePods: ['Deployment kube-system/coredns (2/3 available)', 'shop/web (Error)'],
      }
      await site.pass(2 * 60_000)
      expect((await type(site, 'status home')).out).toMatch(/aren't now: shop\/web/)
      await site.pass(4 * 60_000)
      expect((await type(site, 'status home')).out).not.toContain('2/3 available')
      host.facts = { ...host.facts, latePods: [] }
    }))

  it("a power cut soon after an upgrade isn't reported as pods that the upgrade broke", () =>
    after(['hour home', 'off home 2'], async (site) => {
      const [, host, victim] = site.siteOf('home').machines
      const statusAfter = async (minutes: number) => {
        await site.pass(minutes * 60_000)
        return (await type(site, 'status home')).out
      }
      host.facts = { ...host.facts, latePods: ['shop/web (CrashLoopBackOff)'] }
      expect(await statusAfter(2)).not.toContain('shop/web')
      expect(await statusAfter(6)).toMatch(/aren't now: shop\/web/)
      boot(victim, site.now)
      expect(await statusAfter(2)).not.toContain('shop/web')
      expect(await statusAfter(6)).toContain('shop/web')
      host.facts = { ...host.facts, latePods: [] }
    }))

  it('a patch release whose images are refused alerts before its window, and is still installed', () =>
    after(['pulls-fail edge', 'patch-release edge', 'hour edge', 'hour edge'], async (site) => {
      expect([await site.hasAlert('edge'), await site.hasAlert('home')]).toEqual([true, false])
      await site.pass((site.windowOpensAt ?? 0) - site.now + 3_600_000)
      expect(site.membersOf('edge').map(({ facts }) => facts.k3s?.runs)).toEqual([
        'v1.36.3+k3s1',
        'v1.36.3+k3s1',
      ])
      expect(await site.hasAlert('edge')).toBe(false)
    }))

  it('add-ons are known to await a volume from the plan that gives its host up, until the restore', () =>
    after(['off edge 1', 'wait edge'], async (site) => {
      const isAwaited = (change: object = {}) => {
        const { spec, resolved } = site.state.clusters.get('edge') ?? {}
        const config = { spec: { ...spec, addons: [] }, resolved: { ...resolved, ...change } }
        return pendingVolumeRestoreOf(site.state, config).awaitsVolumeRestore
      }
      expect(isAwaited()).toBeUndefined()
      expect(isAwaited({ lost: { [site.siteOf('edge').machines[1].id]: {} } })).toBe(true)
      site.namedLosses.add('shop/data')
      await type(site, 'replace host edge-2 --wait')
      expect(isAwaited()).toBeUndefined()
    }))

  it('one command replaces an agent and restores its volume, which that host keeps if it returns', () =>
    after(['off edge 1', 'wait edge'], async (site) => {
      site.namedLosses.add('shop/data')
      const { out } = await type(site, 'replace host edge-2 --wait')
      expect(out).toMatch(
        /shop\/data loses the writes since[^]*Approved[^]*The pods of these volumes are ready/,
      )
      expect(volumeOf(site).node).toBe('edge-1')
      for (const again of ['replace host edge-2 --wait', 'volume restore edge --lost'])
        expect(await type(site, again)).toMatchObject({ code: 0 })
      const [, host] = site.siteOf('edge').machines
      boot(host, site.now)
      await site.pass(300_000)
      expect(host.ledger.find(({ kind }) => kind === 'k3s.uninstall')?.params).toMatchObject({
        rejoins: true,
      })
    }))

  it('without a spare, a cluster goes on with two servers, but not with --yes alone', () =>
    after(['lose-host home', 'wait home'], async (site) => {
      const { machines } = site.siteOf('home')
      const lost = machines.find(({ power }) => power === 'lost')?.name
      for (const { name } of machines.filter(
        (one) => one.name !== lost && !site.membersOf('home').includes(one),
      ))
        await site.must('label', 'host', name, 'role-')
      const refused = await type(site, `replace host ${lost} --yes`)
      expect(refused.code).toBe(3)
      const { out } = await type(site, /drover (replace .*)/.exec(refused.err)?.[1] ?? '')
      expect(out).toMatch(/goes on with 2 servers and tolerates 0 failures[^]*servers: .*count: 2/)
    }))
})
