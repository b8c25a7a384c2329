import * as z from 'zod'
import { TimeSchema } from '../ids.ts'
import { AgeRecipientSchema } from './manifest.ts'

export const MAX_RECOVERY_KEYS = 16

export const RecoveryKeyResponseSchema = z.strictObject({
  recipient: AgeRecipientSchema.describe('the public half'),
  addedAt: TimeSchema,
  by: z.string(),
})
export type RecoveryKeyResponse = z.infer<typeof RecoveryKeyResponseSchema>

/** Presents a new recovery key to its owner: the key file's text, or the path that it was written to. */
export const formatNewRecoveryKey = (key: { readonly text: string } | { readonly file: string }): string =>
  `${
    'file' in key
      ? `Your recovery key is in ${key.file}. Drover has no copy of it.`
      : `This is your recovery key. Drover has no copy of it, and doesn't show it again:\n\n${key.text}`
  }
Keep it away from the coordinator's machine, for example in a password manager.
It opens every backup, and you need it to recover if that machine is lost.
`
