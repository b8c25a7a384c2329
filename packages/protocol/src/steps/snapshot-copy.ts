import * as z from 'zod'
import { ClusterNameSchema } from '../ids.ts'
import { createMessage } from '../messages/format-message.ts'
import { SnapshotSchema } from '../snapshot.ts'
import { defineStep } from '../step.ts'

/** Uploads a snapshot to the coordinator as a backup. */
export const snapshotCopyStep = defineStep({
  kind: 'snapshot.copy',
  summary:
    'Checks a snapshot on the host, encrypts it piece by piece and uploads it to the coordinator, continuing where an earlier attempt ended; changes nothing on the host.',
  params: () => z.strictObject({ snapshot: SnapshotSchema.describe('as its meta.json has it') }),
  result: () => z.strictObject({ bytes: z.int().min(0).describe('bytes sent by the last attempt') }),
  class: () => 'prepare',
  consent: 'allow',
  background: true,
  describe: ({ snapshot }) =>
    createMessage('step.snapshot.copy', { name: snapshot.name, cluster: snapshot.cluster }),
  touches: () => [],
  effect: () => ({}),
  secrets: () => ['snapshot-key', 'ticket'],
  timeout: 3_600_000,
  undo: { irreversible: createMessage('step.snapshot.copy.irreversible') },
  example: {
    snapshot: {
      name: 'manual-aaaaaaaaaaaaaaaa',
      cluster: ClusterNameSchema.parse('home'),
      incarnation: 1,
      datastore: 'sqlite',
      at: 1_767_225_600_000,
      bytes: 4_194_304,
      sha256: 'a'.repeat(64),
      grade: 'consistent',
      objects: 250,
      version: 'v1.36.2+k3s1',
      token: 'aaaaaaaaaaaa',
    },
  },
})
