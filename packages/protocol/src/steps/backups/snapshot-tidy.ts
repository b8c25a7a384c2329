import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { oldDatastoresSchema } from '../../facts/etcd.ts'
import { DROVER_LAYOUT, K3S_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/**
 * Deletes the snapshots that Drover took before and after cluster changes, and the rollback copies from
 * restores, once they are old and newer ones exist.
 */
export const snapshotTidyStep = defineStep({
  kind: 'snapshot.tidy',
  summary:
    'Removes snapshots that Drover took before and after changes, and data that restores set aside, once they are old and there are newer ones. The host runs this by itself.',
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema.describe('must be the cluster of the claim'),
      keep: z.int().min(1).max(64).describe('how many of the newest stay, for each kind'),
      days: z.int().min(1).max(3650).describe('nothing younger than this is removed'),
      oldDatastores: oldDatastoresSchema()
        .optional()
        .describe('also remove these, which a backup has replaced'),
    }),
  result: () =>
    z.strictObject({
      snapshots: z.array(z.string()).describe('names of the snapshots removed'),
      folders: z.array(z.string()).describe('names of the data folders removed'),
      bytes: z.int().min(0).describe('freed'),
    }),
  class: () => 'prepare',
  describe: ({ keep, days }) => createMessage('step.snapshot.tidy', { keep, days }),
  touches: () => [
    { what: 'file', name: `${DROVER_LAYOUT.snapshots}/before-…`, how: 'removed' },
    { what: 'file', name: `${DROVER_LAYOUT.snapshots}/restored-…`, how: 'removed' },
    { what: 'file', name: `${K3S_LAYOUT.data}/server/db.before-…`, how: 'removed' },
  ],
  undo: { irreversible: createMessage('step.snapshot.tidy.irreversible') },
  example: { cluster: EXAMPLE_CLUSTER, keep: 3, days: 7 },
})
