import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema, RequestIdSchema, Sha256Schema } from '../../base/ids.ts'
import { DROVER_LAYOUT, K3S_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { HeldWorkListSchema } from '../../backups/held-work.ts'
import { SnapshotNameSchema } from '../../backups/snapshot.ts'
import { defineStep } from '../define-step.ts'
import { predictDriftRepaired } from '../../facts/drift.ts'
import { EXAMPLE_CLUSTER, EXAMPLE_HOST, EXAMPLE_REQUEST } from '../examples.ts'
import { storageSchema } from '../volumes/volume-backups.ts'

/**
 * Replaces a server's datastore with a snapshot, and records the cluster's new restore generation
 * (incarnation). A separate step starts k3s.
 */
export const k3sRestoreStep = defineStep({
  kind: 'k3s.restore',
  summary:
    "Checks a snapshot, stops k3s, sets its datastore aside, puts the snapshot in its place, and records the new incarnation; doesn't start anything.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(2).describe('the new one'),
      seed: HostIdSchema.describe('the host that starts from the snapshot'),
      datastore: z.enum(['sqlite', 'etcd']).describe('of the cluster, and so also of the snapshot'),
      snapshot: SnapshotNameSchema.optional(),
      sha256: Sha256Schema.optional(),
      request: RequestIdSchema.optional(),
      fromLog: z
        .literal(true)
        .optional()
        .describe(
          "instead of those three: make the snapshot from the complete log of the host's stopped etcd member",
        ),
      stopsPods: z
        .literal(true)
        .optional()
        .describe(
          "once the snapshot is in place, stop the host's containers, hold the snapshot's one-time work, and record which workloads were ready in it",
        ),
      hides: z
        .strictObject({
          storage: z.array(storageSchema()),
          current: z.array(z.string().max(255)).describe("the names of the claims' present folders"),
        })
        .optional()
        .describe("hide these claims' earlier folders until `volume.rebind`, so that no pod starts on one"),
      revokedUsers: z
        .array(z.string().max(300))
        .optional()
        .describe(
          "the users of revoked kubeconfigs, whom the snapshot's bindings mustn't name; only in the order",
        ),
    }),
  result: () =>
    z.strictObject({
      objects: z.int().min(0),
      aside: z.string().describe('where the old data was set aside'),
      held: HeldWorkListSchema.nullable()
        .optional()
        .describe("the snapshot's one-time work, which doesn't start; null: it couldn't be read"),
    }),
  class: () => 'destroy',
  // `stopsPods` and `hides` needn't match the approved plan, because Drover may have been updated since the approval.
  approvalIdentity: ({ stopsPods: _stopsPods, hides: _hides, ...params }, host) => [host, params],
  describe: (params) =>
    params.snapshot === undefined
      ? createMessage('step.k3s.restore.log', { cluster: params.cluster })
      : createMessage(params.stopsPods === true ? 'step.k3s.restore.pods' : 'step.k3s.restore', {
          cluster: params.cluster,
          snapshot: params.snapshot,
          incarnation: params.incarnation,
        }),
  touches: (params) => [
    { what: 'unit', name: 'k3s.service', how: 'changed' },
    { what: 'file', name: `${K3S_LAYOUT.data}/server/db.before-${String(params.incarnation)}`, how: 'made' },
    {
      what: 'file',
      name: `${K3S_LAYOUT.data}/server/db${params.datastore === 'etcd' ? '/etcd' : '/state.db'}`,
      how: 'changed',
    },
    { what: 'file', name: DROVER_LAYOUT.claim, how: 'changed' },
  ],
  effect: (view, host, params) => {
    const k3s = view.hosts[host]?.own.k3s
    const { cluster, incarnation, seed, datastore } = params
    // The restored cluster has no other etcd member.
    const others = Object.entries(view.hosts).filter(
      ([id, { external }]) => id !== host && external.listed === 'voter',
    )
    return {
      hosts: {
        ...Object.fromEntries(others.map(([id]) => [id, { listed: 'none' as const }])),
        [host]: {
          claim: { cluster, incarnation, seed },
          ...predictDriftRepaired(view.hosts[host], ['datastore']),
          ...(datastore === 'etcd' ? { etcd: 'none' as const } : {}),
          ...(k3s ? { k3s: { ...k3s, state: 'stopped' as const, wasActive: true, incarnation } } : {}),
        },
      },
      cluster: { api: 'down' },
    }
  },
  timeout: 1_800_000,
  undo: 'undoes',
  example: {
    cluster: EXAMPLE_CLUSTER,
    incarnation: 2,
    seed: EXAMPLE_HOST,
    datastore: 'sqlite',
    snapshot: 'manual-aaaaaaaaaaaaaaaa',
    sha256: 'a'.repeat(64),
    request: EXAMPLE_REQUEST,
  },
})
