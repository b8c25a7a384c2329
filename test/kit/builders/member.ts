import {
  DEFAULT_OWN_FACTS,
  ClusterNameSchema,
  datastoreOf,
  type HostFacts,
  type HostId,
  type HostView,
  KUBELET_SYSCTLS,
  EMPTY_SYSCTL_STATE,
  type PlannerInput,
  type View,
  renderK3sConfig,
  type Role,
  serializeSchedules,
  splitFactsBySource,
  serializeVipConfig,
} from '@drover/protocol'
import { desiredSysctls } from '../../../packages/coordinator/src/core/planner/desired-state/host-status.ts'
import { desiredLabelsAndTaints } from '../../../packages/coordinator/src/core/planner/desired-state/node-labels.ts'
import { hostConfig } from '../../../packages/coordinator/src/core/planner/desired-state/host-config.ts'
import { serverIndexOf } from '../../../packages/coordinator/src/core/planner/snapshots/snapshot-actions.ts'
import { desiredSnapshotSchedules } from '../../../packages/coordinator/src/core/planner/snapshots/set-schedule.ts'
import { desiredVip } from '../../../packages/coordinator/src/core/planner/vip/desired-vip.ts'

const memberOf = ({ resolved }: PlannerInput, role: Role): HostFacts['etcd'] =>
  role === 'server' && resolved.etcd !== undefined ? 'voter' : 'none'

const runningAs = ({ spec, resolved: { incarnation } }: PlannerInput, role: Role): HostFacts['k3s'] => ({
  role,
  state: 'active',
  wasActive: true,
  current: true,
  incarnation,
  certificates: 0,
  ...(role === 'server' ? { datastore: datastoreOf(spec) } : {}),
})

const managedLabelsOf = (input: PlannerInput, id: HostId): readonly string[] => {
  const { labels, taints } = desiredLabelsAndTaints(input, id)
  return [...labels, ...taints.toSorted()]
}

/** The first server holds the virtual IP, if the spec has one. */
const convergedVip = (
  input: PlannerInput,
  of: { readonly id: HostId; readonly role: Role },
): HostFacts['vip'] => ({
  ...DEFAULT_OWN_FACTS.vip,
  text: serializeVipConfig(desiredVip(input, of)),
  holds: of.id === input.resolved.seed && input.spec.vip !== undefined,
})

const identityOf = ({ view }: PlannerInput, id: HostId) => ({
  arch: view.hosts[id]?.arch ?? 'amd64',
  name: view.hosts[id]?.name ?? id,
})

/** The facts of a host that matches the desired state: k3s is running and the Node is Ready. */
export const convergedHostFacts = (input: PlannerInput, id: HostId): HostFacts => {
  const role = input.resolved.roles[id] ?? 'agent'
  const { incarnation, seed, artifacts } = input.resolved
  const { arch, name } = identityOf(input, id)
  return {
    ...DEFAULT_OWN_FACTS,
    relabels: true,
    binary: { version: input.spec.k3s.version, sha256: artifacts[arch]?.binary ?? '' },
    images: Object.fromEntries((artifacts[arch]?.images ?? []).map(({ name, sha256 }) => [name, sha256])),
    config: { text: renderK3sConfig(hostConfig(input, id)), overridden: {}, held: {} },
    sysctls: {
      ...EMPTY_SYSCTL_STATE,
      now: KUBELET_SYSCTLS,
      kept: desiredSysctls(input, { role, name }),
    },
    claim: { cluster: ClusterNameSchema.parse(input.spec.cluster), incarnation, seed },
    k3s: runningAs(input, role),
    route: 'real',
    snapshots: {},
    etcd: memberOf(input, role),
    schedule:
      role === 'server'
        ? serializeSchedules(desiredSnapshotSchedules(input.spec, serverIndexOf(input, id)))
        : null,
    vip: convergedVip(input, { id, role }),
    node: 'ready',
    kubelet: null,
    drained: false,
    given: managedLabelsOf(input, id),
    listed: memberOf(input, role) === 'voter' ? 'voter' : 'none',
    witnessed: null,
    pinned: true,
  }
}

/** The facts of a server that is installed and configured, but whose k3s has never run. */
export const unstartedServerFacts = (input: PlannerInput, id: HostId): HostFacts => ({
  ...convergedHostFacts(input, id),
  k3s: { role: 'server', state: 'stopped', wasActive: false, current: false, incarnation: 1 },
  etcd: 'none',
  listed: 'none',
  node: 'absent',
})

/** Returns the planner input with the given hosts offline since time 0. */
export const withHostsOffline = (input: PlannerInput, ...ids: readonly HostId[]): PlannerInput => {
  const hosts = Object.fromEntries(
    Object.entries(input.view.hosts).map(([key, host]): [string, HostView] => [
      key,
      ids.includes(key as HostId) ? { ...host, online: { value: false, seenAt: 0 } } : host,
    ]),
  )
  return { ...input, view: { ...input.view, hosts } }
}

/** Returns the planner input with a different capability level for one host's Drover agent. */
export const withAgentCapability = (input: PlannerInput, id: HostId, capability: number): PlannerInput => {
  const host = input.view.hosts[id]
  if (host === undefined) throw new Error(`there is no host ${id}`)
  return { ...input, view: { ...input.view, hosts: { ...input.view.hosts, [id]: { ...host, capability } } } }
}

/** Returns the planner input with the given host facts overridden and marked as observed now. */
export const withFacts = (
  input: PlannerInput,
  facts: Readonly<Record<HostId, Partial<HostFacts>>>,
  api?: 'up' | 'down',
): PlannerInput => {
  const hosts = Object.fromEntries(
    Object.entries(input.view.hosts).map(([key, host]): [string, HostView] => {
      const { own, external } = splitFactsBySource(facts[key as HostId] ?? {})
      const isChanged = facts[key as HostId] !== undefined
      return [
        key,
        {
          ...host,
          own: { ...host.own, ...own },
          external: { ...host.external, ...external },
          seenAt: isChanged ? input.now : host.seenAt,
        },
      ]
    }),
  )
  const clusterFacts =
    api === undefined ? input.view.facts : { ...input.view.facts, api: { value: api, seenAt: input.now } }
  return { ...input, view: { ...input.view, hosts, facts: clusterFacts } }
}

const convergeOnce = (input: PlannerInput): PlannerInput =>
  withFacts(
    input,
    Object.fromEntries(
      Object.keys(input.resolved.roles).map((id) => [id, convergedHostFacts(input, id as HostId)]),
    ),
    'up',
  )

/**
 * Returns the planner input of a fully converged cluster. It takes two passes, because a host's config
 * depends on which servers are voters.
 */
export const convergedPlannerInput = (input: PlannerInput): PlannerInput => {
  const converged = convergeOnce(convergeOnce(input))
  return { ...converged, view: withRememberedVoters(converged.view, input.now) }
}

/** Lets the servers remember the voters that etcd lists now. */
export const withRememberedVoters = (view: View, now: number): View => {
  const listed = Object.entries(view.hosts).filter(([, { external }]) => external.listed === 'voter')
  if (listed.length === 0) return view
  const incarnation = Math.max(...listed.map(([, { own }]) => own.claim?.incarnation ?? 0))
  const earlier = view.facts.voters?.value.filter((list) => list.incarnation < incarnation) ?? []
  const value = [{ incarnation, hosts: listed.map(([id]) => id as HostId) }, ...earlier]
  return { ...view, facts: { ...view.facts, voters: { value, seenAt: now } } }
}
