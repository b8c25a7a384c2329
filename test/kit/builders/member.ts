import {
  BARE_FACTS,
  ClusterNameSchema,
  datastoreOf,
  type HostFacts,
  type HostId,
  type HostView,
  KUBELET_SYSCTLS,
  NO_SYSCTLS,
  type PlanInput,
  renderConfig,
  type Role,
  schedulesText,
  splitFacts,
  vipText,
} from '@drover/protocol'
import { wantedSysctls } from '../../../packages/coordinator/src/core/planner/actions/prepared.ts'
import { nodeWordsOf } from '../../../packages/coordinator/src/core/planner/actions/node-words.ts'
import { hostConfig } from '../../../packages/coordinator/src/core/planner/actions/host-config.ts'
import { placeOf } from '../../../packages/coordinator/src/core/planner/servers/snapshot-servers.ts'
import { wantedSchedules } from '../../../packages/coordinator/src/core/planner/actions/wanted-schedules.ts'
import { wantedVip } from '../../../packages/coordinator/src/core/planner/actions/wanted-vip.ts'

const memberOf = ({ settled }: PlanInput, role: Role): HostFacts['etcd'] =>
  role === 'server' && settled.etcd !== undefined ? 'voter' : 'none'

const runningAs = ({ spec, settled: { incarnation } }: PlanInput, role: Role): HostFacts['k3s'] => ({
  role,
  state: 'active',
  wasActive: true,
  current: true,
  incarnation,
  certificates: 0,
  ...(role === 'server' ? { datastore: datastoreOf(spec) } : {}),
})

const givenTo = (input: PlanInput, id: HostId): readonly string[] => {
  const { labels, taints } = nodeWordsOf(input, id)
  return [...labels, ...taints.toSorted()]
}

/** The first server holds the virtual IP, if the spec has one. */
const keptVip = (input: PlanInput, of: { readonly id: HostId; readonly role: Role }): HostFacts['vip'] => ({
  ...BARE_FACTS.vip,
  text: vipText(wantedVip(input, of)),
  holds: of.id === input.settled.seed && input.spec.vip !== undefined,
})

/** The facts of a host that matches the desired state: k3s is running and the Node is Ready. */
export const settledFacts = (input: PlanInput, id: HostId): HostFacts => {
  const role = input.settled.roles[id] ?? 'agent'
  const { incarnation, seed, artifacts } = input.settled
  const arch = input.view.hosts[id]?.arch ?? 'amd64'
  return {
    ...BARE_FACTS,
    relabels: true,
    binary: { version: input.spec.k3s.version, sha256: artifacts[arch]?.binary ?? '' },
    images: Object.fromEntries((artifacts[arch]?.images ?? []).map(({ name, sha256 }) => [name, sha256])),
    config: { text: renderConfig(hostConfig(input, id)), overridden: {}, held: {} },
    sysctls: { ...NO_SYSCTLS, now: KUBELET_SYSCTLS, kept: wantedSysctls(input, { role }) },
    claim: { cluster: ClusterNameSchema.parse(input.spec.cluster), incarnation, seed },
    k3s: runningAs(input, role),
    route: 'real',
    snapshots: {},
    etcd: memberOf(input, role),
    schedule: role === 'server' ? schedulesText(wantedSchedules(input.spec, placeOf(input, id))) : null,
    vip: keptVip(input, { id, role }),
    node: 'ready',
    kubelet: null,
    drained: false,
    given: givenTo(input, id),
    listed: memberOf(input, role) === 'voter' ? 'voter' : 'none',
    witnessed: null,
    pinned: true,
  }
}

/** The facts of a server that is installed and configured, but whose k3s has never run. */
export const preparedFacts = (input: PlanInput, id: HostId): HostFacts => ({
  ...settledFacts(input, id),
  k3s: { role: 'server', state: 'stopped', wasActive: false, current: false, incarnation: 1 },
  etcd: 'none',
  listed: 'none',
  node: 'absent',
})

/** Returns the planner input with the given hosts offline since time 0. */
export const withOffline = (input: PlanInput, ...ids: readonly HostId[]): PlanInput => {
  const hosts = Object.fromEntries(
    Object.entries(input.view.hosts).map(([key, host]): [string, HostView] => [
      key,
      ids.includes(key as HostId) ? { ...host, online: { value: false, seenAt: 0 } } : host,
    ]),
  )
  return { ...input, view: { ...input.view, hosts } }
}

/** Returns the planner input with a different capability level for one host's Drover agent. */
export const withCapability = (input: PlanInput, id: HostId, capability: number): PlanInput => {
  const host = input.view.hosts[id]
  if (host === undefined) throw new Error(`there is no host ${id}`)
  return { ...input, view: { ...input.view, hosts: { ...input.view.hosts, [id]: { ...host, capability } } } }
}

/** Returns the planner input with the given host facts overridden and marked as observed now. */
export const withFacts = (
  input: PlanInput,
  facts: Readonly<Record<HostId, Partial<HostFacts>>>,
  api?: 'up' | 'down',
): PlanInput => {
  const hosts = Object.fromEntries(
    Object.entries(input.view.hosts).map(([key, host]): [string, HostView] => {
      const { own, heard } = splitFacts(facts[key as HostId] ?? {})
      const isChanged = facts[key as HostId] !== undefined
      return [
        key,
        {
          ...host,
          own: { ...host.own, ...own },
          heard: { ...host.heard, ...heard },
          seenAt: isChanged ? input.now : host.seenAt,
        },
      ]
    }),
  )
  const known =
    api === undefined ? input.view.facts : { ...input.view.facts, api: { value: api, seenAt: input.now } }
  return { ...input, view: { ...input.view, hosts, facts: known } }
}

const settleOnce = (input: PlanInput): PlanInput =>
  withFacts(
    input,
    Object.fromEntries(Object.keys(input.settled.roles).map((id) => [id, settledFacts(input, id as HostId)])),
    'up',
  )

/**
 * Returns the planner input of a fully converged cluster. It takes two passes, because a host's config
 * depends on which servers are voters.
 */
export const settledInput = (input: PlanInput): PlanInput => settleOnce(settleOnce(input))
