import type { ClusterSpec, HostId, PlanInput, Role } from '@drover/protocol'

type Part = Pick<ClusterSpec['servers'], 'labels' | 'taints'>

/** Returns the spec's labels and taints for the role, then those for the named host. */
const partsOf = (spec: ClusterSpec, role: Role, name: string): readonly Part[] => [
  (role === 'server' ? spec.servers : spec.agents) ?? {},
  (spec.nodes !== undefined && Object.hasOwn(spec.nodes, name) ? spec.nodes[name] : undefined) ?? {},
]

const labelsOf = (parts: readonly Part[]): Readonly<Record<string, string>> =>
  Object.assign({}, ...parts.map(({ labels }) => labels)) as Record<string, string>

/** True if the host's `gpu` label is derived from its hardware. */
export const asksForGpu = (spec: ClusterSpec, role: Role, name: string): boolean =>
  labelsOf(partsOf(spec, role, name))['gpu'] === 'auto'

/** Returns the labels and taints that the spec gives a host's Node, in k3s and kubectl syntax. */
export const nodeWordsOf = (
  { spec, settled, view }: Pick<PlanInput, 'spec' | 'settled' | 'view'>,
  id: HostId,
): { readonly labels: readonly string[]; readonly taints: readonly string[] } => {
  const parts = partsOf(spec, settled.roles[id] ?? 'agent', view.hosts[id]?.name ?? id)
  const labels = Object.entries(labelsOf(parts)).flatMap(([key, value]) => {
    const meant = key === 'gpu' && value === 'auto' ? settled.gpus?.[id] : value
    return meant === undefined ? [] : [`${key}=${meant}`]
  })
  // A Node has one taint per key and effect, so the host's own taint overrides its role's.
  const taints = new Map(
    parts.flatMap((part) => (part.taints ?? []).map((taint) => [`${taint.key}:${taint.effect}`, taint])),
  )
  return {
    labels: labels.toSorted(),
    taints: [...taints.values()].map(({ key, value, effect }) => `${key}=${value}:${effect}`),
  }
}
