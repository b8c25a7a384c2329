import * as z from 'zod'
import { createMessage } from '../../messages/format-message.ts'
import { SnapshotSchema } from '../../backups/snapshot.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_SNAPSHOT } from '../examples.ts'

/** Uploads a snapshot to the coordinator as a backup. */
export const snapshotCopyStep = defineStep({
  kind: 'snapshot.copy',
  summary:
    'Checks a snapshot on the host, encrypts it piece by piece and uploads it to the coordinator, continuing where an earlier attempt ended; changes nothing on the host.',
  params: () => z.strictObject({ snapshot: SnapshotSchema.describe('as its meta.json has it') }),
  result: () => z.strictObject({ bytes: z.int().min(0).describe('bytes sent by the last attempt') }),
  class: () => 'prepare',
  background: true,
  describe: ({ snapshot }) =>
    createMessage('step.snapshot.copy', { name: snapshot.name, cluster: snapshot.cluster }),
  touches: () => [],
  secrets: () => ['snapshot-key', 'ticket'],
  timeout: 3_600_000,
  undo: { irreversible: createMessage('step.snapshot.copy.irreversible') },
  example: { snapshot: EXAMPLE_SNAPSHOT },
})
