import {
  createMessage,
  type Finding,
  type HostId,
  type MessageCode,
  type Plan,
  type PlannerInput,
} from '@drover/protocol'
import type { Interruption } from '@drover/protocol/inspections'
import { formatFirst, hostNameOf, nodeNameOf } from '../cluster-state/names.ts'
import { retiringHostsOf } from '../cluster-state/retiring-hosts.ts'
import { finding } from '../finding.ts'
import type { PlanCheck, PlanIntent } from '../plan-check.ts'
import { workloadLimitsOf } from './workload-waits.ts'

/** What a plan does to a host's pods. A host that leaves has its Longhorn replicas moved first. */
type NodeDisruption = 'drained' | 'removed' | 'stopped'
type AffectedWorkload = Interruption & { readonly id: HostId; readonly treatment: NodeDisruption }

const treatmentsOf = ({ phases }: Plan): ReadonlyMap<HostId, NodeDisruption> => {
  const treatments = new Map<HostId, NodeDisruption>()
  for (const { action } of phases.flatMap(({ lines }) => lines)) {
    if (action.kind === 'node.drain')
      treatments.set(action.params.member, action.params.returns ? 'drained' : 'removed')
    else if (action.kind === 'host.reboot' && !treatments.has(action.host))
      treatments.set(action.host, 'stopped')
  }
  return treatments
}

/** Returns the hosts that a plan drains or reboots, by the names of their Nodes. */
export const treatedNodesOf = (plan: Plan, input: PlannerInput) =>
  new Map([...treatmentsOf(plan)].map(([id, treatment]) => [nodeNameOf(input, id), { id, treatment }]))

const isEvicted = ({ treatment }: AffectedWorkload): boolean => treatment !== 'stopped'
const hasAllPods = ({ ready, readyHere }: AffectedWorkload): boolean => ready > 0 && readyHere === ready
const isPinned = (one: AffectedWorkload): boolean => isEvicted(one) && one.obstacle !== null

type Category = {
  readonly code: MessageCode
  readonly applies: (one: AffectedWorkload) => boolean
  /** Makes the finding a warning. */
  readonly isSerious: (one: AffectedWorkload) => boolean
  readonly detail?: (one: AffectedWorkload) => string
}

const CATEGORIES: readonly Category[] = [
  {
    code: 'finding.interrupts.single',
    applies: (one) => hasAllPods(one) && one.ready === 1 && !isPinned(one) && one.obstacle !== 'local-volume',
    isSerious: () => false,
  },
  {
    code: 'finding.interrupts.together',
    applies: (one) => hasAllPods(one) && one.ready > 1 && (isPinned(one) || !isEvicted(one)),
    isSerious: () => true,
  },
  {
    code: 'finding.interrupts.local-volume',
    applies: (one) => one.obstacle === 'local-volume',
    isSerious: hasAllPods,
  },
  {
    code: 'finding.interrupts.no-node',
    applies: (one) => isEvicted(one) && one.obstacle === 'no-node',
    isSerious: hasAllPods,
  },
  {
    code: 'finding.interrupts.no-controller',
    applies: (one) => isEvicted(one) && one.obstacle === 'no-controller',
    isSerious: () => true,
  },
  {
    code: 'finding.interrupts.budget',
    applies: (one) => isEvicted(one) && one.budget !== null,
    isSerious: () => true,
    detail: ({ budget }) => `, budget ${budget ?? ''}`,
  },
  {
    code: 'finding.interrupts.last-replica',
    applies: (one) => one.treatment === 'drained' && one.obstacle === 'last-replica',
    isSerious: () => true,
  },
  {
    code: 'finding.interrupts.grace',
    applies: (one) => isEvicted(one) && one.graceSeconds !== null,
    isSerious: () => false,
    detail: ({ graceSeconds }) => `, up to ${String(Math.ceil((graceSeconds ?? 0) / 60))} min`,
  },
]

export const MAX_NAMES = 10

const findingsFor = (input: PlannerInput, affected: readonly AffectedWorkload[]): readonly Finding[] =>
  CATEGORIES.flatMap(({ code, applies, isSerious, detail }) => {
    const found = affected.filter(applies)
    if (found.length === 0) return []
    const names = found.map((one) => `${one.name} (on ${hostNameOf(input, one.id)}${detail?.(one) ?? ''})`)
    const message = createMessage(code, { names: formatFirst(names.toSorted(), MAX_NAMES) })
    return [
      finding(found.some(isSerious) ? 'asks' : 'note', message, [...new Set(found.map(({ id }) => id))]),
    ]
  })

const drainsForUpgrade = ({ spec, view }: PlanIntent): boolean =>
  spec.upgrade?.drain === true &&
  Object.values(view.hosts).some(({ own }) => (own.k3s?.runs ?? spec.k3s.version) !== spec.k3s.version)

/** Says what a plan's drains and reboots will interrupt, and what will hold them up. */
export const INTERRUPTIONS_CHECK: PlanCheck<'interruptions'> = {
  topic: 'interruptions',
  what: 'the workloads',
  servers: 'one',
  params: (intent) => {
    const { kind, hosts, resolved, approved, view } = intent
    const nodesOf = (ids: readonly HostId[]): string[] =>
      ids.map((id) => nodeNameOf({ ...approved, view }, id))
    if (kind !== 'spec')
      return { nodes: hosts === undefined ? null : nodesOf(hosts), returns: kind === 'reboot' }
    if (drainsForUpgrade(intent) || resolved.roleChanges !== undefined) return { nodes: null, returns: true }
    return resolved.leaving === undefined ? null : { nodes: nodesOf(resolved.leaving), returns: false }
  },
  findings: (reports, { plan, input }) => {
    const hosts = treatedNodesOf(plan, input)
    const { items = [], omitted = 0 } = reports[0]?.report ?? {}
    if (hosts.size === 0) return []
    const evacuated = input.resolved.evacuation === undefined ? [] : retiringHostsOf(input.resolved)
    const affected = items.flatMap((item) => {
      const host = hosts.get(item.node)
      if (host === undefined) return []
      // A volume that moves first no longer ties its pods to the host.
      const isMoved = item.obstacle === 'local-volume' && evacuated.includes(host.id)
      return [{ ...item, ...host, ...(isMoved && { obstacle: null }) }]
    })
    const isUnguarded = workloadLimitsOf(input.spec).workloads === 0
    return [
      ...findingsFor(input, affected),
      ...(omitted === 0
        ? []
        : [finding('note', createMessage('finding.interrupts.omitted', { count: omitted }))]),
      ...(isUnguarded
        ? [finding('note', createMessage('finding.workloads.no-wait', { cluster: plan.cluster }))]
        : []),
    ]
  },
}
