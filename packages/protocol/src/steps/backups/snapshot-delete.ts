import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { DROVER_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { SnapshotNameSchema } from '../../backups/snapshot.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/** Deletes one snapshot, unless it is the last restorable one. */
export const snapshotDeleteStep = defineStep({
  kind: 'snapshot.delete',
  summary: 'Deletes a snapshot of a cluster from the host; never the last good one.',
  params: () => z.strictObject({ name: SnapshotNameSchema, cluster: ClusterNameSchema }),
  result: () => z.strictObject({ bytes: z.int().min(0).describe('freed') }),
  class: () => 'prepare',
  describe: (params) => createMessage('step.snapshot.delete', { name: params.name, cluster: params.cluster }),
  touches: (params) => [{ what: 'file', name: `${DROVER_LAYOUT.snapshots}/${params.name}`, how: 'removed' }],
  effect: (view, host, params) => {
    const { [params.name]: _gone, ...remaining } = view.hosts[host]?.own.snapshots ?? {}
    return { hosts: { [host]: { snapshots: remaining } } }
  },
  undo: { irreversible: createMessage('step.snapshot.delete.irreversible') },
  example: { name: 'manual-aaaaaaaaaaaaaaaa', cluster: EXAMPLE_CLUSTER },
})
