import type { PlacementNode } from './placement.ts'

/** The kubelet registers with this taint, and k3s's own cloud controller removes it within seconds. */
export const UNINITIALIZED_TAINT = 'node.cloudprovider.kubernetes.io/uninitialized'
const STARTUP_TAINTS = new Set([UNINITIALIZED_TAINT, 'node.kubernetes.io/not-ready'])

const isUninitialized = ({ spec }: PlacementNode): boolean =>
  spec.taints.some(({ key }) => key === UNINITIALIZED_TAINT)

/**
 * Returns the Nodes without the taints that they have registered with, if none is initialised yet. After a
 * restore, the controllers that remove those taints first wait for the leases in the snapshot to expire.
 */
export const withoutStartupTaints = (nodes: readonly PlacementNode[]): readonly PlacementNode[] => {
  if (!nodes.every(isUninitialized)) return nodes
  return nodes.map((node) => ({
    ...node,
    spec: { ...node.spec, taints: node.spec.taints.filter(({ key }) => !STARTUP_TAINTS.has(key)) },
  }))
}
