// Values that the steps' examples share.
import { ClusterNameSchema, HostIdSchema, RequestIdSchema } from '../base/ids.ts'
import type { Snapshot } from '../backups/snapshot.ts'

export const EXAMPLE_CLUSTER = ClusterNameSchema.parse('home')
export const EXAMPLE_HOST = HostIdSchema.parse('h-aaaaaaaaaaaaaaaa')
export const EXAMPLE_REQUEST = RequestIdSchema.parse('req-aaaaaaaaaaaaaaaa')
export const EXAMPLE_CLAIM = { cluster: EXAMPLE_CLUSTER, incarnation: 1, seed: EXAMPLE_HOST }

/** The params of a step that a server runs for another host's Node or etcd member. */
export const EXAMPLE_NODE = { cluster: EXAMPLE_CLUSTER, incarnation: 1, member: EXAMPLE_HOST, node: 'two' }

export const EXAMPLE_SNAPSHOT: Snapshot = {
  name: 'manual-aaaaaaaaaaaaaaaa',
  cluster: EXAMPLE_CLUSTER,
  incarnation: 1,
  datastore: 'sqlite',
  at: 1_767_225_600_000,
  bytes: 4_194_304,
  sha256: 'a'.repeat(64),
  grade: 'consistent',
  objects: 250,
  version: 'v1.36.2+k3s1',
  token: 'aaaaaaaaaaaa',
}
