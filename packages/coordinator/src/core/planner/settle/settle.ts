import { type Finding, type HostId, type Said, say, type Settled } from '@drover/protocol'
import { chooseAddresses } from './node-addresses.ts'
import { findMoves, moversOf } from './moves.ts'
import { findVpn } from './vpn.ts'
import { adoptedHosts, findNoneToAdopt, runningOn } from './adopted.ts'
import { byTurn } from '../servers/in-turn.ts'
import { findCutOff } from './cut-off.ts'
import { findLeavingAddons } from './leaving-addons.ts'
import { findLeaving } from './leaving.ts'
import { findServersFit } from './servers-fit.ts'
import { hasRun } from './has-run.ts'
import { type Assigned, assignRoles } from './roles/assign.ts'
import { isKept } from './roles/candidate.ts'
import { isSharedAlike } from '../../spec/shared-options.ts'
import { settleEtcd } from './settle-etcd.ts'
import { settleExternal } from './settle-external.ts'
import { settleGpus } from './settle-gpus.ts'
import { settleFirewall } from './settle-firewall.ts'
import type { SettleInput } from './settle-input.ts'
import { standingServers } from './standing-servers.ts'
import { findAnnounced } from './find-announced.ts'
import { findPortChanges } from './find-port-changes.ts'
import { findPortClashes } from './find-port-clashes.ts'
import { findVip } from './find-vip.ts'
import { withoutShared } from './without-shared.ts'

/** The resolved config, the runner-up hosts, and the findings against it. */
export type SettleResult = {
  readonly settled: Settled
  readonly runnersUp: readonly Said[]
  readonly findings: readonly Finding[]
}

type Seed = Pick<Settled, 'seed' | 'incarnation'>

/**
 * Picks the first remaining voter in join order. It has the data, so it will never initialize a new cluster.
 */
const heirOf = (
  input: SettleInput,
  { roles }: Assigned,
  leaving: ReadonlySet<HostId>,
): HostId | undefined => {
  if (input.previous?.etcd === undefined) return undefined
  const { voting } = standingServers(input, { roles: Object.fromEntries(roles), leaving: [...leaving] })
  const members = voting.map((id) => ({ id, name: input.view.hosts[id]?.name ?? id }))
  return members.toSorted(byTurn(input))[0]?.id
}

/**
 * An existing cluster keeps its first server while that stays a member at the same address, and otherwise a
 * voter takes over. If nothing has started yet, any server can be first, and a new incarnation makes the
 * hosts renew their claims.
 */
const chooseSeed = (input: SettleInput, assigned: Assigned, movers: readonly HostId[]): Seed => {
  const { previous, incarnation } = input
  const { roles } = assigned
  const leaving = new Set([...assigned.leaving, ...movers])
  const first = [...roles].find(([id, role]) => role === 'server' && !leaving.has(id))?.[0] ?? ('' as HostId)
  if (previous === null) return { seed: first, incarnation }
  const isMember = roles.get(previous.seed) === 'server'
  if (isMember && !leaving.has(previous.seed)) return { seed: previous.seed, incarnation }
  if (isMember && hasRun(input, previous))
    return { seed: heirOf(input, assigned, leaving) ?? previous.seed, incarnation }
  return { seed: first, incarnation: incarnation + 1 }
}

/**
 * The API endpoint in kubeconfigs stays while a remaining server has that address, even if the first server
 * changes.
 */
const keptEndpoint = (
  { previous }: SettleInput,
  servers: readonly (string | undefined)[],
): string | undefined =>
  previous !== null && servers.includes(previous.apiEndpoint) ? previous.apiEndpoint : undefined

const distinctSaid = (all: readonly Said[]): readonly Said[] => [
  ...new Map(all.map((one) => [JSON.stringify(one), one])).values(),
]

/** Returns the reasons recorded when the remaining hosts were first chosen. */
const earlierWhy = ({ previous, view }: SettleInput, node: Settled['node']): readonly Said[] => {
  if (previous === null) return []
  const ids = Object.keys(previous.roles) as HostId[]
  const stays = new Set(ids.filter((id) => isKept(view, previous, id)).map((id) => view.hosts[id]?.name))
  const places = new Set(Object.values(node).map(({ ip, iface }) => `${ip} ${iface}`))
  return previous.why.filter(
    ({ code, args }) =>
      (!code.startsWith('address.') || places.has(`${String(args['ip'])} ${String(args['iface'])}`)) &&
      !/^(?:external|firewall|gpu)\./.test(code) &&
      typeof args['host'] === 'string' &&
      stays.has(args['host']),
  )
}

const whyEndpoint = ({ apiEndpoint: named, vip }: SettleInput['spec'], endpoint: string): Said => {
  if (named !== undefined) return say('endpoint.spec', { endpoint })
  if (vip !== undefined) return say('endpoint.vip', { endpoint })
  return endpoint === '' ? say('endpoint.none') : say('endpoint.first', { endpoint })
}

/**
 * Orders servers before agents, each in the order they were chosen. Hosts are planned and displayed in this
 * order.
 */
const inOrder = (roles: Assigned['roles']): Settled['roles'] => {
  const entries = [...roles]
  return Object.fromEntries([
    ...entries.filter(([, role]) => role === 'server'),
    ...entries.filter(([, role]) => role === 'agent'),
  ])
}

/**
 * Increments when agents must restart, because the settings they inherit changed or their only server has a
 * new address.
 */
const sharedOf = ({ previous, approved, spec }: SettleInput, isMoved: boolean): number =>
  (previous?.shared ?? 0) + (!isMoved && (approved === undefined || isSharedAlike(approved, spec)) ? 0 : 1)

/** Carries over the fields that don't come from the spec: lost hosts and rotation counters. */
const keptThrough = ({ previous }: SettleInput): Pick<Settled, 'lost' | 'rotated'> => ({
  ...(previous?.lost === undefined ? {} : { lost: previous.lost }),
  ...(previous?.rotated === undefined ? {} : { rotated: previous.rotated }),
})

/**
 * Picks the API endpoint: the spec's, else the virtual IP, else the one already in kubeconfigs, else the
 * first server's address.
 */
const chooseEndpoint = (
  input: SettleInput,
  { roles, leaving }: Assigned,
  { seed, node }: Pick<Settled, 'seed' | 'node'>,
): string => {
  const servers = [...roles].flatMap(([id, role]) => (role === 'server' && !leaving.has(id) ? [id] : []))
  return (
    input.spec.apiEndpoint ??
    input.spec.vip?.address ??
    keptEndpoint(
      input,
      servers.map((id) => node[id]?.ip),
    ) ??
    node[seed]?.ip ??
    ''
  )
}

/**
 * Makes every choice that depends on measurements once, before planning: roles, addresses, the first server
 * and the API endpoint. Existing members keep their role and address, whatever they measure now.
 */
export const settle = (given: SettleInput): SettleResult => {
  const input = withoutShared(given)
  const assigned = assignRoles(input)
  const roles = inOrder(assigned.roles)
  const ids = Object.keys(roles) as HostId[]
  const adopted = adoptedHosts(input, assigned)
  const addresses = chooseAddresses(input, adopted.adopts, ids)
  const movers = moversOf(input, addresses.node)
  const { seed, incarnation } = chooseSeed(input, assigned, movers)
  const apiEndpoint = chooseEndpoint(input, assigned, { seed, node: addresses.node })
  const etcd = settleEtcd(input, roles, runningOn(input, adopted.adopts, seed))
  const shared = sharedOf(input, movers.includes(seed))
  const { gpus, why: whyGpus } = settleGpus(input, roles)
  const outer = settleExternal(input, { roles, node: addresses.node })
  const guard = settleFirewall(input, { roles, node: addresses.node })
  const settled: Settled = {
    incarnation,
    seed,
    roles,
    ...keptThrough(input),
    ...(assigned.leaving.size === 0 ? {} : { leaving: [...assigned.leaving].toSorted() }),
    ...adopted,
    node: addresses.node,
    ...(Object.keys(outer.external).length === 0 ? {} : { external: outer.external }),
    apiEndpoint,
    artifacts: input.artifacts,
    ...(shared === 0 ? {} : { shared }),
    ...(Object.keys(gpus).length === 0 ? {} : { gpus }),
    ...(etcd === null ? {} : { etcd: etcd.timing }),
    ...(guard === null ? {} : { firewall: guard.firewall }),
    why: distinctSaid([
      ...earlierWhy(input, addresses.node),
      ...assigned.why,
      ...addresses.why,
      ...outer.why,
      whyEndpoint(input.spec, apiEndpoint),
      ...(etcd === null ? [] : [etcd.why]),
      ...whyGpus,
      ...(guard?.why ?? []),
    ]),
  }
  const findings = [
    ...findNoneToAdopt(input, settled),
    ...findServersFit(input, settled),
    ...findMoves(input, settled),
    ...findVpn(input, settled),
    ...findVip(input, settled),
    ...findAnnounced(input, settled),
    ...findPortClashes(input),
    ...findPortChanges(input, settled),
    ...findLeaving(input, settled),
    ...findLeavingAddons(input),
    ...assigned.findings,
    ...addresses.findings,
    ...outer.findings,
    ...findCutOff(input, settled),
  ]
  return { settled, runnersUp: assigned.runnersUp, findings }
}
