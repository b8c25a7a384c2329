import { formatMessage, type Inventory, type Message, remedyFor } from '@drover/protocol'
import { runCliAgainst } from '@drover/test/kit/cli/connected-io.ts'
import type { TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { advanceOneSecond, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost, scriptedInventoryOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { approvablePlan } from '../../automation/policies/auto-approve.ts'
import { FOLLOW_ADDRESSES_TASK } from '../../automation/policies/tasks.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { runTask } from '../../fleet/task-runner.ts'
import { findMissingNodeAddresses } from '../../health/findings/node-addresses.ts'
import { newNodeAddressesOf, newNodeInterfaceOf } from '../../fleet/state/new-addresses.ts'
import { createPlan } from './create-plan.ts'

const fixture = useSite()
const { host, api, alerts } = useHealth(fixture)
const LAN = '10.0.0.0/24'
const NEW_LAN = '192.168.7.0/24'

const specWith = (admins: string, network = '', more = ''): string =>
  SMALL_SPEC.replace(
    'network: { node: 10.0.0.0/24 }',
    `network: { followAddresses: true, ${network} }\nfirewall: { admins: [${admins}] }\n${more}`,
  )
const context = () => fixture.coordinator.context
const cluster = () => context().state.clusters.get('home') ?? expect.unreachable()
const rowOf = (name: string) => context().state.hosts.get(host(name).id) ?? expect.unreachable()
const nodeOf = (name: string) => cluster().resolved.node[host(name).id]
const rulesOf = (name: string): unknown =>
  host(name).ledger.findLast(({ kind }) => kind === 'firewall.stage')?.params['ruleset']
const messagesOf = ({ json }: TestResponse): string[] =>
  (json['findings'] as { said: Message }[]).map(({ said }) => formatMessage(said))
const advice = (): string =>
  findMissingNodeAddresses(context().state, cluster(), context().now())
    .map(({ said }) => `${formatMessage(said)}; next: ${remedyFor(said) ?? ''}`)
    .join('\n')

const apply = async (spec: string): Promise<void> => {
  expect(await fixture.approve(await fixture.forecast(spec))).toMatchObject({ status: 201 })
  await fixture.until('done')
}

/** Gives a host these interfaces, each as `NAME ADDRESS [KIND]`. The first has the default route. */
const setLinks = async (name: string, ...links: readonly string[]): Promise<void> => {
  const nics = links.map((link) => {
    const [iface = '', ip = '', kind = null] = link.split(' ')
    const addresses = ip === '' ? [] : [{ iface, ip, prefix: 24, dynamic: true }]
    return { name: iface, mac: '', mtu: 1500, state: 'up', physical: kind === null, kind, addresses }
  })
  const defaultRoute = { iface: nics[0]?.name ?? '', via: null, source: null, evidence: '' }
  const sections: Inventory = {
    ...scriptedInventoryOf(host(name)),
    network: { nics, routes: [], defaultRoute },
  }
  const { hub, handlers } = fixture.coordinator
  const body = { ageMs: { hardware: 0, network: 0, state: 0 }, sections }
  await handlers.inventory(hub.session(host(name).id) ?? expect.unreachable(), body, { id: 'i', waitedMs: 0 })
}

const lease = (name: string, ip: string, iface = 'eth0'): Promise<void> => {
  Object.assign(host(name), { ip })
  return setLinks(name, `${iface} ${ip}`)
}

const changeRouter = async (): Promise<void> => {
  await lease('node-1', '192.168.7.11')
  await lease('node-2', '192.168.7.12')
}

/** Lets the new addresses become stable, and runs the policy. Returns true if it has started a move. */
const follow = async (): Promise<boolean> => {
  const before = context().state.runs.get('home')?.id
  await runTask(context(), FOLLOW_ADDRESSES_TASK)
  fixture.coordinator.clock.advance(120_000)
  await advanceOneSecond(fixture.coordinator, fixture.site)
  await runTask(context(), FOLLOW_ADDRESSES_TASK)
  return context().state.runs.get('home')?.id !== before
}

it("an automatic move gives the admins the new network, and the old spec file doesn't take it away", async () => {
  await apply(specWith(LAN))
  await changeRouter()
  expect(await follow()).toBe(true)
  await fixture.until('done')
  expect(rulesOf('node-1')).toMatchObject({ admins: [LAN, NEW_LAN], plannedNetworks: [NEW_LAN] })
  expect((await api('GET /api/v1/clusters/home/spec')).text).toContain(NEW_LAN)
  const again = await fixture.forecast(specWith(LAN))
  expect(again.json).toMatchObject({ quiet: true })
  expect(messagesOf(again)).toContain(
    `firewall.admins: ${LAN} is from before the hosts moved, so it stays ${LAN}, ${NEW_LAN}`,
  )
  expect(messagesOf(await fixture.forecast(specWith(`${LAN}, 203.0.113.0/24`)))).toContainEqual(
    expect.stringContaining(`would be closed to ${NEW_LAN}`),
  )
})

it('an automatic move is a newer revision for an editor that has read the spec before', async () => {
  await apply(specWith(LAN))
  const base = String((await api('GET /api/v1/clusters/home/spec')).json['revision'])
  await changeRouter()
  await follow()
  const { json } = await api(`POST /api/v1/clusters/home/forecast?base=${base}`, { spec: specWith(LAN) })
  expect(json['message']).toContain('has changed since you read it, last by network.followAddresses')
})

it("a spec without admins in the hosts' network gets a warning while the hosts are off too", async () => {
  await apply(specWith(LAN))
  for (const name of ['node-1', 'node-2']) await disconnectHost(fixture.coordinator, host(name))
  expect(messagesOf(await fixture.forecast(specWith(NEW_LAN)))).toContainEqual(
    expect.stringContaining(`would be closed to ${LAN}`),
  )
})

it.each([
  ['admins in a part of the LAN', specWith('10.0.0.0/28'), changeRouter, `becomes 10.0.0.0/28, ${NEW_LAN}`],
  ['a single admin', specWith('10.0.0.1/32'), changeRouter, `would be closed to ${NEW_LAN}`],
  ['network.node', specWith(LAN, `node: ${LAN}`), changeRouter, `network.node: ${LAN} becomes ${NEW_LAN}`],
  [
    'a load balancer',
    specWith(LAN, '', 'apiEndpoint: 10.0.0.50'),
    changeRouter,
    '10.0.0.50 becomes 192.168.7.50',
  ],
  ['only one host', specWith(LAN), () => lease('node-2', '192.168.7.12'), `becomes ${LAN}, ${NEW_LAN}`],
])('with %s, the move waits and alerts, and the printed command makes it', async (...[, spec, move, why]) => {
  await apply(spec)
  await move()
  expect(await follow()).toBe(false)
  expect(advice()).toContain(why)
  expect(advice()).toMatch(/next: .*drover apply home$/)
  expect(await alerts()).not.toEqual([])
  const { coordinator, admin: token } = fixture
  expect(await runCliAgainst({ coordinator, token }, ['apply', 'home', '--yes'])).toMatchObject({ code: 0 })
  await fixture.until('done')
  expect([advice(), nodeOf('node-2')?.ip]).toEqual(['', '192.168.7.12'])
})

it.each([
  ['the pod network', '', '10.42.0.12', 'overlaps network.pods (10.42.0.0/16); next: give node-2 an address'],
  ['the Service network', '', '10.43.0.12', 'overlaps network.services'],
  ['a network outside network.node', `node: ${LAN}`, '192.168.7.12', `has no address in ${LAN}`],
])("a host in %s isn't moved, and the status doesn't advise an apply", async (...[, network, ip, why]) => {
  await apply(specWith(LAN, network))
  await lease('node-2', ip)
  expect(await follow()).toBe(false)
  expect(advice()).toContain(why)
  expect(advice()).not.toContain('drover apply')
})

it.each([
  ['', '10.0.0.12'],
  ['', '10.0.0.52'],
  ['node: eth0', '10.0.0.52'],
])('with { %s }, a renamed interface with the address %s is followed', async (network, ip) => {
  await apply(specWith(LAN, network))
  await lease('node-2', ip, 'enp3s0')
  expect(await follow()).toBe(true)
  await fixture.until('done')
  expect(nodeOf('node-2')).toEqual({ ip, iface: 'enp3s0' })
  expect(rulesOf('node-2')).toMatchObject({ guarded: ['enp3s0', 'eth0'], nodeInterface: 'enp3s0' })
})

it("the status says why a move waits, although k3s's own fault has other advice", async () => {
  await apply(specWith('10.0.0.0/28'))
  await changeRouter()
  await follow()
  for (const one of fixture.site.hosts) {
    one.facts = { ...one.facts, k3s: one.facts.k3s && { ...one.facts.k3s, state: 'starting' } }
    one.health = { k3s: { status: 'failed', reason: 'NodeAddressMissing' } }
  }
  await advanceOneSecond(fixture.coordinator, fixture.site)
  const { out } = await runCliAgainst({ coordinator: fixture.coordinator, token: fixture.admin }, [
    'status',
    'home',
  ])
  expect(out.replaceAll(/\s+/g, ' ')).toContain("can't follow it automatically: firewall.admins")
})

it('tells a renamed interface from a new address, and from a link that is down', async () => {
  await setLinks('node-2', 'eth0 10.0.0.12', 'eth1 172.20.1.5')
  await apply(specWith(LAN))
  const changeAfter = async (...links: string[]) => {
    await setLinks('node-2', ...links)
    const args = [cluster().resolved, rowOf('node-2')] as const
    return [...newNodeAddressesOf(...args), newNodeInterfaceOf(...args)].join(' ').trim()
  }
  expect(await changeAfter('enp3s0 10.0.0.12')).toBe('enp3s0')
  expect(await changeAfter('enp3s0 192.168.7.12', 'eth1 172.20.1.5')).toBe('192.168.7.12')
  expect(await changeAfter('eth1 172.20.1.5')).toBe('')
  expect(await changeAfter('wlan0 10.0.0.52', 'eth0')).toBe('')
  expect(await changeAfter('eth0 169.254.3.4')).toBe('')
})

it("a host with a new lease stays on its node interface, although that hasn't the default route", async () => {
  await apply(specWith(LAN))
  await setLinks('node-2', 'wlan0 172.20.1.5', 'eth0 10.0.0.52')
  expect(await follow()).toBe(true)
  expect(nodeOf('node-2')).toEqual({ ip: '10.0.0.52', iface: 'eth0' })
})

const planUnasked = (spec = cluster().spec) =>
  createPlan(context(), { spec, by: 'a policy', among: 'members', unasked: true })

it('another policy neither ends the access to a moved host, nor filters a tunnel that admins may use', async () => {
  await apply(specWith(LAN))
  await lease('node-2', '192.168.7.12')
  await setLinks('node-1', 'eth0 10.0.0.11', 'office 10.8.0.1 wireguard')
  expect((await planUnasked()).plan.resolved.firewall?.hosts).toEqual(cluster().resolved.firewall?.hosts)
})

it.each([
  [{ admins: ['10.0.0.0/25'] }, `that would remove ${LAN} from firewall.admins`],
  [{ ssh: [2222] }, 'the firewall no longer opens 22/tcp'],
])('no policy approves the firewall change %j', async (change, why) => {
  await apply(specWith(LAN))
  const { spec } = cluster()
  const plan = () => planUnasked({ ...spec, firewall: { ...spec.firewall, ...change } } as typeof spec)
  expect(await approvablePlan(context().state, { plan })).toMatch(new RegExp(`^${why}.*drover apply home$`))
})

it('a host keeps its rules in an older form until a person applies the spec', async () => {
  await apply(specWith(LAN))
  const cluster = context().state.clusters.get('home')
  const { firewall } = cluster?.resolved ?? {}
  if (cluster === undefined || firewall === undefined) throw new Error('the cluster has no firewall')
  const { id } = rowOf('node-2')
  const { localNames: _names, nodeInterface: _interface, ...older } = firewall.hosts[id]
  const resolved = {
    ...cluster.resolved,
    firewall: { ...firewall, hosts: { ...firewall.hosts, [id]: older } },
  }
  applyChanges(context().state, { clusters: [{ ...cluster, resolved }] })
  expect((await planUnasked()).plan.resolved.firewall?.hosts[id]).toEqual(older)
  await apply(specWith(LAN))
  expect(rulesOf('node-2')).toMatchObject({ nodeInterface: 'eth0', localNames: true })
})
