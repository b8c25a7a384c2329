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

/** Every choice made from measurement, who came second, and what speaks against it. */
export type SettleResult = {
  readonly settled: Settled
  readonly runnersUp: readonly Said[]
  readonly findings: readonly Finding[]
}

type Seed = Pick<Settled, 'seed' | 'incarnation'>

/**
 * The first server that stays and votes, in the order in which they join: it has the data, so that it never
 * makes a cluster anew.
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
 * The seed of a cluster that exists stays while it is a member at its address, and leaves its place to one
 * that votes. As long as nothing was started any server can be it; who has promised itself to the one before
 * promises anew, in the next incarnation.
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
 * An address that kubeconfigs name stays while a server that stays has it, also where the cluster goes on
 * from another one.
 */
const keptEndpoint = (
  { previous }: SettleInput,
  servers: readonly (string | undefined)[],
): string | undefined =>
  previous !== null && servers.includes(previous.apiEndpoint) ? previous.apiEndpoint : undefined

const distinctSaid = (all: readonly Said[]): readonly Said[] => [
  ...new Map(all.map((one) => [JSON.stringify(one), one])).values(),
]

/** Why those who stay were chosen when they were. */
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

/** Servers first, then agents, each in the order of choice: the order in which hosts are planned and shown. */
const inOrder = (roles: Assigned['roles']): Settled['roles'] => {
  const entries = [...roles]
  return Object.fromEntries([
    ...entries.filter(([, role]) => role === 'server'),
    ...entries.filter(([, role]) => role === 'agent'),
  ])
}

/**
 * Raised by one where agents have to start again, since they take over settings that have changed, or their
 * only server has another address.
 */
const sharedOf = ({ previous, approved, spec }: SettleInput, isMoved: boolean): number =>
  (previous?.shared ?? 0) + (!isMoved && (approved === undefined || isSharedAlike(approved, spec)) ? 0 : 1)

/** What a spec says nothing of: who is gone for good, and what was rotated. */
const keptThrough = ({ previous }: SettleInput): Pick<Settled, 'lost' | 'rotated'> => ({
  ...(previous?.lost === undefined ? {} : { lost: previous.lost }),
  ...(previous?.rotated === undefined ? {} : { rotated: previous.rotated }),
})

/**
 * What the spec names, else the address that all servers share, else the one that kubeconfigs have already,
 * else the first server's.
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
 * Chooses once, before the forecast, whatever depends on measurement: roles, addresses, seed and API
 * endpoint. With what was settled before, members keep role and address however they measure now.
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
