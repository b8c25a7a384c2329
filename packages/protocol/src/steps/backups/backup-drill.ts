import * as z from 'zod'
import { Sha256Schema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { SnapshotSchema } from '../../backups/snapshot.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_SNAPSHOT } from '../examples.ts'

export const drillParamsSchema = () =>
  z.strictObject({
    snapshot: SnapshotSchema.describe("as the backup's manifest has it"),
    k3s: z
      .strictObject({
        arch: z.enum(['amd64', 'arm64']),
        sha256: Sha256Schema,
        origin: z.enum(['release', 'cache', 'file']),
      })
      .describe("the binary of the snapshot's k3s version; it is fetched unless the host has it"),
  })

/** Proves that a backup restores, without touching the cluster. */
export const backupDrillStep = defineStep({
  kind: 'backup.drill',
  queue: () => 'side',
  summary:
    "Starts a second k3s on a backup in namespaces of its own, counts the objects, reads Secrets, and removes everything again; runs beside the host's other steps.",
  params: drillParamsSchema,
  result: () => z.strictObject({ objects: z.int().min(0).describe('in the restored datastore') }),
  class: () => 'prepare',
  background: true,
  describe: ({ snapshot }) =>
    createMessage('step.backup.drill', { name: snapshot.name, cluster: snapshot.cluster }),
  touches: () => [],
  secrets: () => ['backup-token', 'ticket'],
  timeout: 3_600_000,
  undo: 'undoes',
  example: {
    snapshot: EXAMPLE_SNAPSHOT,
    k3s: { arch: 'amd64', sha256: 'a'.repeat(64), origin: 'release' },
  },
})
