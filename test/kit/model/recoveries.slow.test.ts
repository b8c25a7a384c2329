import { callApi } from '../coordinator/call-api.ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runCliAgainst } from '../cli/connected-io.ts'
import { restartCoordinatorWith } from '../coordinator/restore-backup.ts'
import type { Step } from './draw.ts'
import { reinstallMachine } from './recovery-events.ts'
import { runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'
import { HOUR, MINUTE } from './specs.ts'
import type { Machine } from './machine.ts'

const volumeOf = ({ world }: ModelSite) => world.k3s.edge.volume
const type = (site: ModelSite, line: string) => site.cli(...line.split(' '))
const machine = (site: ModelSite, name: string) =>
  site.world.machines.find((one) => one.name === name) as Machine
const recoveryOf = async (site: ModelSite, cluster: string) =>
  (await site.api(`GET /api/v1/clusters/${cluster}/recovery`)).json

const lose = async (site: ModelSite, ...names: string[]) => {
  for (const name of names) machine(site, name).power = 'lost'
  site.namedLosses.add('shop/data').add('the writes since a snapshot')
  await site.pass(10 * MINUTE)
}

describe('a recovery', () => {
  let template: ModelSite
  beforeAll(async () => {
    template = await ModelSite.createTemplate()
  }, 120_000)
  afterAll(() => template.removeTemplate())

  const after = async (steps: readonly Step[], inspect: (site: ModelSite) => Promise<unknown>) =>
    expect(await runSequence(template, steps, inspect)).toBeNull()

  it('finishes without its command, although the coordinator restarts', () =>
    after([], async (site) => {
      await lose(site, 'edge-2')
      await site.must('replace', 'host', 'edge-2', '--yes')
      await site.restartWith(restartCoordinatorWith)
      expect(await recoveryOf(site, 'edge')).toMatchObject({ state: 'open' })
      const readWithTokenOf = async (cluster: string) => {
        const token = await site.coordinator.token('viewer', { cluster, expiresAt: site.now + HOUR })
        return (await callApi(site.coordinator, 'GET /api/v1/clusters/edge/recovery', { token })).status
      }
      expect([await readWithTokenOf('edge'), await readWithTokenOf('home')]).toEqual([200, 404])
      await site.pass(10 * MINUTE)
      expect(volumeOf(site).node).toBe('edge-1')
      expect(await recoveryOf(site, 'edge')).toMatchObject({
        state: 'done',
        claims: [{ claim: 'shop/data', outcome: 'restored', host: 'edge-1', result: 'done' }],
      })
    }))

  it.each([
    ['edge', ['edge-1', 'edge-2']],
    ['home', ['home-2', 'home-3']],
    ['home', ['home-1', 'home-2', 'home-3']],
  ])('restores %s from a snapshot that has the Nodes of the reinstalled %j', (cluster, names) =>
    after([], async (site) => {
      await lose(site, ...names)
      for (const name of names) await reinstallMachine(site, machine(site, name))
      await site.must('replace', 'host', ...names, '--yes', '--wait')
      const { nodes } = site.siteOf(cluster as 'home').k3s
      expect(names.map((name) => nodes[name].ready)).toEqual(names.map(() => true))
    }),
  )

  it('restores no volume once it is cancelled', () =>
    after([], async (site) => {
      await lose(site, 'edge-2')
      await site.must('replace', 'host', 'edge-2', '--yes')
      await site.must('cancel', site.state.runs.get('edge').id)
      await site.pass(HOUR)
      expect([volumeOf(site).node, (await recoveryOf(site, 'edge'))['state']]).toEqual([
        'edge-2',
        'cancelled',
      ])
    }))

  it("of an operator replaces the host, and leaves the volume to an admin's", () =>
    after([], async (site) => {
      await lose(site, 'edge-2')
      const { coordinator } = site
      const operator = { coordinator, token: await coordinator.token('operator'), onSleep: () => site.tick() }
      const line = 'replace host edge-2 --yes --wait'
      const { code, out } = await runCliAgainst(operator, line.split(' '))
      expect([code, volumeOf(site).node, site.world.k3s.edge.nodes['edge-2']]).toEqual([
        3,
        'edge-2',
        undefined,
      ])
      expect(out).toContain('shop/data has no volume: its volume waits for an admin')
      expect([(await type(site, line)).code, volumeOf(site).node]).toEqual([0, 'edge-1'])
    }))

  it("doesn't wait for an upgrade's window, and the upgrade still does", () =>
    after(['upgrade edge'], async (site) => {
      await lose(site, 'edge-2')
      const began = site.now
      expect(await type(site, 'replace host edge-2 --yes --wait')).toMatchObject({ code: 0 })
      expect(site.now - began).toBeLessThan(HOUR)
      expect([volumeOf(site).node, site.isWaitingForWindow('edge')]).toEqual(['edge-1', true])
    }))

  it('of two servers restores a snapshot, and a single name gets the command for both', () =>
    after([], async (site) => {
      await lose(site, 'home-2', 'home-3')
      const { err } = await type(site, 'replace host home-2 --shrink --yes')
      const [, command = ''] = /run drover (replace host home-2 home-3)/.exec(err) ?? []
      const { code, out } = await type(site, `${command} --shrink --yes`)
      expect([code, out]).toEqual([0, expect.stringContaining('its newest snapshot is restored on home-1')])
      expect(Object.keys(site.world.k3s.home.nodes)).not.toContain('home-2')
    }))

  it('interrupts a rolling reboot, which then continues with the hosts that are left', () =>
    after([], async (site) => {
      const members = site.membersOf('home')
      await site.must('reboot', 'home', '--yes')
      while (members.every(({ power }) => power === 'on')) await site.tick()
      const victim = members.find(({ power }) => power !== 'on')
      await lose(site, victim.name)
      expect((await type(site, `replace host ${victim.name} --yes`)).out).toContain(
        '(reboot), which continues',
      )
      await site.pass(2 * HOUR)
      expect(members.filter((one) => one !== victim).map(({ boots }) => boots)).toEqual([1, 1])
    }))

  it.each([
    ['home', 'home-3'],
    ['home', 'home-1'],
    ['edge', 'edge-2'],
    ['edge', 'edge-1'],
  ] as const)('in %s lets the reinstalled %s keep its name, its address and its Node', (cluster, name) =>
    after([], async (site) => {
      const old = machine(site, name)
      await lose(site, name)
      const fresh = await reinstallMachine(site, old)
      const { code, out } = await type(site, `replace host ${name} --yes --wait`)
      expect([code, out.split(`${name}-2`).length - 1]).toEqual([0, 1])
      expect([fresh, old].map(({ id }) => site.state.hosts.get(id).name)).toEqual([name, `${name}-old`])
      expect(fresh.facts.config.text).toContain(`node-name: "${name}"`)
      expect(site.world.k3s[cluster].nodes[name]).toMatchObject({ ready: true, ip: old.ip })
    }),
  )

  it.each<readonly Step[]>([
    ['reinstall edge 1', 'shutdown edge', 'power-on edge'],
    ['reinstall home 1', 'router home'],
    ['upgrade home', 'reinstall home 2', 'takeover home'],
    ['reinstall edge 3', 'drain edge 0'],
  ])('ends healthy after %s, %s', async (...steps) => expect(await runSequence(template, steps)).toBeNull())
})
