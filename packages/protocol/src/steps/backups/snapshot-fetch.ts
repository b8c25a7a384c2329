import * as z from 'zod'
import { RequestIdSchema } from '../../base/ids.ts'
import { DROVER_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { indexSnapshotsByName, SnapshotSchema } from '../../backups/snapshot.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_REQUEST, EXAMPLE_SNAPSHOT } from '../examples.ts'

/** Downloads a snapshot from its backup on the coordinator. */
export const snapshotFetchStep = defineStep({
  kind: 'snapshot.fetch',
  summary:
    'Downloads a snapshot that the host no longer has from its copy on the coordinator, and checks its SHA-256.',
  params: () =>
    z.strictObject({
      snapshot: SnapshotSchema.describe('as its copy has it'),
      request: RequestIdSchema,
      onAgent: z
        .literal(true)
        .optional()
        .describe('the host is a k3s agent, which gets the server token only after the download'),
    }),
  result: () => z.strictObject({ bytes: z.int().min(0) }),
  class: () => 'prepare',
  describe: ({ snapshot }) =>
    createMessage('step.snapshot.fetch', { name: snapshot.name, cluster: snapshot.cluster }),
  touches: ({ snapshot }) => [
    { what: 'file', name: `${DROVER_LAYOUT.snapshots}/${snapshot.name}`, how: 'made' },
  ],
  effect: (view, host, { snapshot }) => {
    const fetched = indexSnapshotsByName([{ ...snapshot, opens: true }])
    return { hosts: { [host]: { snapshots: { ...view.hosts[host]?.own.snapshots, ...fetched } } } }
  },
  secrets: () => ['ticket'],
  timeout: 3_600_000,
  undo: 'undoes',
  example: { snapshot: EXAMPLE_SNAPSHOT, request: EXAMPLE_REQUEST },
})
