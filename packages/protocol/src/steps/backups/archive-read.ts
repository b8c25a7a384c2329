import * as z from 'zod'
import { copyPathSchema } from '../../backups/host-copies.ts'
import { Sha256Schema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

export const archiveReadStep = defineStep({
  kind: 'archive.read',
  summary: "Uploads the host's copy of an encrypted backup to the coordinator; changes nothing on the host.",
  params: () =>
    z.strictObject({
      path: copyPathSchema(),
      bytes: z.int().min(0),
      sha256: Sha256Schema,
      reader: z.string().max(64).describe('distinguishes concurrent reads of one copy'),
    }),
  class: () => 'observe',
  background: true,
  anyHost: true,
  describe: () => createMessage('step.archive.read'),
  touches: () => [],
  secrets: () => ['ticket'],
  timeout: 3_600_000,
  undo: { irreversible: createMessage('step.copies.read.irreversible') },
  example: {
    path: '0123456789abcdef/coordinator/20260101T000000Z-aaaaaaaaaaaa',
    bytes: 4_194_304,
    sha256: 'a'.repeat(64),
    reader: 'first',
  },
})
