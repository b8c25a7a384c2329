/** What a run can ask a host to watch: some of its facts, and as `cluster`, its API's readiness and Nodes. */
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
