/**
 * The facts that a run can ask a host to watch. `cluster` stands for the Kubernetes API's readiness and the
 * Nodes.
 */
export const WATCHABLE = [
  'k3s',
  'etcd',
  'etcdFull',
  'trust',
  'latePods',
  'manifests',
  'vip',
  'firewall',
  'cluster',
] as const

export type Watchable = (typeof WATCHABLE)[number]
