import type { PlacementNode } from './placement.ts'

/** The kubelet registers with this taint, and k3s's own cloud controller removes it within seconds. */
export const UNINITIALIZED_TAINT = 'node.cloudprovider.kubernetes.io/uninitialized'
const TAINTS_OF_NEW_NODES = [UNINITIALIZED_TAINT, 'node.kubernetes.io/not-ready']

/**
 * Returns the Nodes without the taints that they have registered with, if no Node has lost them yet. After a
 * restore, the controllers that remove them first wait for the leases in the snapshot to expire.
 */
export const onceControllersRun = (nodes: readonly PlacementNode[]): readonly PlacementNode[] => {
  const passing = TAINTS_OF_NEW_NODES.filter((taint) =>
    nodes.every(({ spec }) => spec.taints.some(({ key }) => key === taint)),
  )
  return nodes.map((node) => ({
    ...node,
    spec: { ...node.spec, taints: node.spec.taints.filter(({ key }) => !passing.includes(key)) },
  }))
}
