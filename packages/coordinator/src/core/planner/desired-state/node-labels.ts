import {
  type ClusterSpec,
  formatCompactTime,
  type HostId,
  type PlannerInput,
  type Role,
} from '@drover/protocol'

type LabelsAndTaints = Pick<ClusterSpec['servers'], 'labels' | 'taints'>

/** Returns the spec's labels and taints for the role, then those for the named host. */
const sectionsOf = (spec: ClusterSpec, role: Role, name: string): readonly LabelsAndTaints[] => [
  (role === 'server' ? spec.servers : spec.agents) ?? {},
  (spec.nodes !== undefined && Object.hasOwn(spec.nodes, name) ? spec.nodes[name] : undefined) ?? {},
]

const labelsOf = (sections: readonly LabelsAndTaints[]): Readonly<Record<string, string>> =>
  Object.assign({}, ...sections.map(({ labels }) => labels)) as Record<string, string>

/** Returns the host's `gpu` label as the spec has it. `auto` derives it from the hardware. */
export const gpuLabelOf = (spec: ClusterSpec, role: Role, name: string): string | undefined =>
  labelsOf(sectionsOf(spec, role, name))['gpu']

/** Returns the labels and taints that the spec gives a host's Node, in k3s and kubectl syntax. */
export const desiredLabelsAndTaints = (
  { spec, resolved, view }: Pick<PlannerInput, 'spec' | 'resolved' | 'view'>,
  id: HostId,
): { readonly labels: readonly string[]; readonly taints: readonly string[] } => {
  const sections = sectionsOf(spec, resolved.roles[id] ?? 'agent', view.hosts[id]?.name ?? id)
  const labels = Object.entries(labelsOf(sections)).flatMap(([key, value]) => {
    const effective = key === 'gpu' && value === 'auto' ? resolved.gpus?.[id] : value
    return effective === undefined ? [] : [`${key}=${effective}`]
  })
  // A Node has one taint per key and effect, so the host's own taint overrides its role's.
  const taints = new Map(
    sections.flatMap((section) =>
      (section.taints ?? []).map((taint) => [`${taint.key}:${taint.effect}`, taint]),
    ),
  )
  return {
    labels: labels.toSorted(),
    taints: [...taints.values()].map(({ key, value, effect }) => `${key}=${value}:${effect}`),
  }
}

/** Returns a label's key, or a taint's key and effect. A Node has at most one of each. */
export const keyOfLabelOrTaint = (entry: string): string => entry.replace(/=[^:]*/, '')

/**
 * Returns what a host's Node keeps from before its change of role, except where the spec decides. Drover sets
 * those together with the label `marker`, which shows that it must not set them again.
 */
export const keptLabelsOf = (
  input: Pick<PlannerInput, 'spec' | 'resolved' | 'view'>,
  id: HostId,
): { readonly marker: string; readonly entries: readonly string[] } | undefined => {
  const kept = input.resolved.keptLabels?.[id]
  if (kept === undefined || input.resolved.roleChanges?.[id] !== undefined) return undefined
  const { labels, taints } = desiredLabelsAndTaints(input, id)
  const keys = new Set([...labels, ...taints].map(keyOfLabelOrTaint))
  return {
    marker: `drover/rejoined=${formatCompactTime(kept.at)}`,
    entries: kept.entries.filter((entry) => !keys.has(keyOfLabelOrTaint(entry))),
  }
}

type Taint = NonNullable<ClusterSpec['servers']['taints']>[number]

/** Returns the taints that keep pods off the hosts of a spec's section. */
export const blockingTaintsOf = (
  section: Pick<ClusterSpec['servers'], 'taints'> | undefined,
): readonly Taint[] => (section?.taints ?? []).filter(({ effect }) => effect !== 'PreferNoSchedule')
