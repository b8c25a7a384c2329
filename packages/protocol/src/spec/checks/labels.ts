import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecPath, SpecIssue } from '../errors/spec-error.ts'

/** The labels under reserved prefixes that a kubelet may set on its own Node (NodeRestriction). */
const ALLOWED =
  /^(?:node\.kubernetes\.io\/|kubelet\.kubernetes\.io\/|topology\.kubernetes\.io\/(?:region|zone)$)/
const RESERVED = /(?:^|\.)(?:kubernetes\.io|k8s\.io)\//
/** Taints that keep workloads off a server; a kubelet may register with them. */
const TAINTS =
  /^node-role\.kubernetes\.io\/(?:control-plane|etcd|master)$|^node\.cloudprovider\.kubernetes\.io\/uninitialized$/

const reserved =
  'has a reserved prefix, and k3s would refuse to start: use your own prefix, or set it with kubectl afterwards'

type LabelsAndTaints = Pick<ClusterSpec['servers'], 'labels' | 'taints'>

const checkSection = (section: LabelsAndTaints | undefined, path: SpecPath): readonly SpecIssue[] => {
  const taints = section?.taints ?? []
  const labels = Object.keys(section?.labels ?? {}).filter((key) => RESERVED.test(key) && !ALLOWED.test(key))
  const seen = (index: number): boolean => {
    const taint = taints[index]
    return taints.slice(0, index).some(({ key, effect }) => key === taint?.key && effect === taint.effect)
  }
  return [
    ...labels.map((key) => ({ path: [...path, 'labels', key], value: key, reason: reserved })),
    ...taints.flatMap(({ key }, index) => {
      if (seen(index)) return [{ path: [...path, 'taints', index], value: key, reason: 'is listed twice' }]
      return RESERVED.test(key) && !TAINTS.test(key)
        ? [{ path: [...path, 'taints', index, 'key'], value: key, reason: reserved }]
        : []
    }),
  ]
}

/** Rejects labels and taints that a kubelet may not set on its own Node, and duplicate taints. */
export const checkLabels = ({ servers, agents, nodes = {} }: ClusterSpec): readonly SpecIssue[] => [
  ...checkSection(servers, ['servers']),
  ...checkSection(agents, ['agents']),
  ...Object.entries(nodes).flatMap(([name, section]) => checkSection(section, ['nodes', name])),
]
