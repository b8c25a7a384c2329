import * as z from 'zod'
import { DatastoreSchema } from '../../base/datastore.ts'
import { ClusterNameSchema, RequestIdSchema } from '../../base/ids.ts'
import { DROVER_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { indexSnapshotsByName, SnapshotNameSchema, SnapshotSchema } from '../../backups/snapshot.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER, EXAMPLE_REQUEST } from '../examples.ts'

/** Takes a complete, verified snapshot of a running server's datastore and stores it on the host. */
export const snapshotTakeStep = defineStep({
  kind: 'snapshot.take',
  summary:
    'Copies the datastore of a running server (SQLite through its backup API, etcd through its member), checks the copy, and keeps it with its size, SHA-256, k3s version and object count; for etcd also with revision, leader and members.',
  params: () =>
    z.strictObject({
      name: SnapshotNameSchema,
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      datastore: DatastoreSchema,
      request: RequestIdSchema.optional().describe('set if a person asked for it'),
    }),
  result: () => SnapshotSchema,
  class: () => 'prepare',
  // Only the params must match the approved plan, not the executing host, because any server may take the
  // snapshot.
  approvalIdentity: (params) => [params],
  describe: (params) => createMessage('step.snapshot.take', { name: params.name, cluster: params.cluster }),
  touches: (params) => [{ what: 'file', name: `${DROVER_LAYOUT.snapshots}/${params.name}`, how: 'made' }],
  effect: (view, host, params) => {
    const existing = view.hosts[host]?.own.snapshots
    const taken = indexSnapshotsByName([{ ...params, opens: true }])
    return { hosts: { [host]: { snapshots: { ...existing, ...taken } } } }
  },
  timeout: 1_800_000,
  undo: 'undoes',
  example: {
    name: 'manual-aaaaaaaaaaaaaaaa',
    cluster: EXAMPLE_CLUSTER,
    incarnation: 1,
    datastore: 'sqlite',
    request: EXAMPLE_REQUEST,
  },
})
