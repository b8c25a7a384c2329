import * as z from 'zod'
import { Sha256Schema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import {
  claimNameOf,
  claimRefSchema,
  fileNameSchema,
  fileOutcomeSchema,
  isFileName,
} from '../../volumes/claim.ts'
import { defineStep } from '../define-step.ts'
import {
  EXAMPLE_CLAIM,
  EXAMPLE_STORAGE,
  RESTIC_STEP,
  resticHashSchema,
  volumeFolderSchema,
  volumeMountSchema,
} from './volume-backups.ts'

export const volumeRestoreFileStep = defineStep({
  kind: 'volume.restore-file',
  summary:
    "Restores one file beside the local-path volumes, verifies it, and moves it into a volume's folder or mount with its owner and mode. It follows no link in the volume.",
  params: () =>
    z.strictObject({
      claim: claimRefSchema(),
      volume: z.union([volumeFolderSchema(), volumeMountSchema()]),
      restic: resticHashSchema(),
      snapshot: Sha256Schema,
      path: z
        .string()
        .max(4096)
        .refine((path) => path.split('/').every(isFileName))
        .describe("relative to the volume's top folder"),
      as: fileNameSchema().optional(),
      overwrite: z.boolean(),
    }),
  result: () => z.strictObject({ outcome: fileOutcomeSchema() }),
  ...RESTIC_STEP,
  background: true,
  describe: ({ claim }) => createMessage('step.volume.restore-file', { claim: claimNameOf(claim) }),
  touches: () => [],
  undo: { irreversible: createMessage('step.volume.restore-file.irreversible') },
  example: {
    claim: EXAMPLE_CLAIM,
    volume: { storage: EXAMPLE_STORAGE, path: `${EXAMPLE_STORAGE}/pvc-1_shop_data` },
    restic: 'a'.repeat(64),
    snapshot: 'b'.repeat(64),
    path: 'rows',
    overwrite: false,
  },
})
