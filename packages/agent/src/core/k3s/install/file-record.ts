import { Sha256Schema } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../parse/json.ts'

const FileRecordSchema = z.object({
  files: z.record(
    z.string(),
    z.object({
      sha256: Sha256Schema,
      secrets: z.record(z.string(), z.int()).optional(),
      onDisk: Sha256Schema,
    }),
  ),
  stamp: Sha256Schema.optional(),
})

/**
 * Records the spec's files on this host (/var/lib/drover/spec-files.json).
 *
 * - `sha256` and `secrets`: as in the order.
 * - `onDisk`: the hash of the file itself. It may cover a secret, so it is never reported.
 * - `stamp`: part of the digest of k3s's settings. It changes whenever k3s must restart to read the files, and
 *   stays when Drover only takes over a file that k3s has read.
 */
export type FileRecord = z.infer<typeof FileRecordSchema>

export const parseFileRecord = (text: string): FileRecord =>
  parseJsonAs(FileRecordSchema, text) ?? { files: {} }

export const renderFileRecord = (record: FileRecord): string => `${JSON.stringify(record)}\n`
