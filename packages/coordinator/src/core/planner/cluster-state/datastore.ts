import {
  type Datastore,
  datastoreOf,
  type HostId,
  type PlannerInput,
  type ResolvedConfig,
  type View,
} from '@drover/protocol'

/**
 * Returns the datastore on a server's disk as last reported. Undefined if there is none yet or the agent
 * doesn't report it.
 */
export const reportedDatastoreOf = ({ hosts }: View, id: HostId): 'sqlite' | 'etcd' | undefined =>
  hosts[id]?.own.k3s?.datastore

/** A goal that migrates to etcd has its timing long before the first server reports that datastore. */
export const isDataInEtcd = ({ etcd }: ResolvedConfig, reported: Datastore | undefined): boolean =>
  etcd !== undefined && reported !== 'sqlite'

export const hasEtcdData = (resolved: ResolvedConfig, view: View): boolean =>
  isDataInEtcd(resolved, reportedDatastoreOf(view, resolved.seed))

/**
 * True if the spec asks for etcd but the data is still in SQLite. The cluster is treated as a SQLite cluster
 * until the migration.
 */
export const needsEtcdMigration = ({ spec, resolved, view }: PlannerInput): boolean =>
  datastoreOf(spec) === 'etcd' && reportedDatastoreOf(view, resolved.seed) === 'sqlite'

/** True if the cluster stores its data in etcd, or will from its first start. */
export const isOnEtcd = (input: PlannerInput): boolean =>
  datastoreOf(input.spec) === 'etcd' && !needsEtcdMigration(input)

export const currentDatastoreOf = (input: PlannerInput): Datastore => (isOnEtcd(input) ? 'etcd' : 'sqlite')
