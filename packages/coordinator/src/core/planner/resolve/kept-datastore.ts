import { type ClusterSpec, datastoreOf, type ResolvedConfig, type View } from '@drover/protocol'
import { reportedDatastoreOf } from '../cluster-state/datastore.ts'

/**
 * Sets `datastore` to etcd if the spec leaves it open and the data is in etcd. The default for one server is
 * SQLite, to which a cluster can't return.
 */
export const withKeptDatastore = (
  spec: ClusterSpec,
  previous: ResolvedConfig | null,
  view: View,
): ClusterSpec =>
  previous !== null &&
  spec.datastore === undefined &&
  datastoreOf(spec) === 'sqlite' &&
  reportedDatastoreOf(view, previous.seed) === 'etcd'
    ? { ...spec, datastore: 'etcd' }
    : spec
