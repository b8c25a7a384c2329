import { datastoreOf, type HostId, type PlanInput, type View } from '@drover/protocol'

/**
 * Returns the datastore on a server's disk as last reported. Undefined if there is none yet or the agent
 * doesn't report it.
 */
export const dataOf = ({ hosts }: View, id: HostId): 'sqlite' | 'etcd' | undefined =>
  hosts[id]?.own.k3s?.datastore

/**
 * True if the spec asks for etcd but the data is still in SQLite. The cluster is treated as a SQLite cluster
 * until the migration.
 */
export const isToGrow = ({ spec, settled, view }: PlanInput): boolean =>
  datastoreOf(spec) === 'etcd' && dataOf(view, settled.seed) === 'sqlite'

/** True if the cluster stores its data in etcd, or will from its first start. */
export const isOnEtcd = (input: PlanInput): boolean => datastoreOf(input.spec) === 'etcd' && !isToGrow(input)
