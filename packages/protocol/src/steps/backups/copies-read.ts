import * as z from 'zod'
import {
  copyListSchema,
  copyPathSchema,
  copyPathsSchema,
  installationIdSchema,
} from '../../backups/host-copies.ts'
import { Sha256Schema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

export const copiesReadStep = defineStep({
  kind: 'copies.read',
  summary:
    'Lists the copies of backups on the host, returns their manifests, and proves that it has them; changes nothing.',
  params: () =>
    z.strictObject({
      installation: installationIdSchema(),
      manifests: copyPathsSchema().describe('returned in this order, as many as fit in one report'),
      challenges: z
        .array(z.strictObject({ path: copyPathSchema(), nonce: z.string().max(64) }))
        .max(8)
        .readonly()
        .describe('each is answered with the SHA-256 of the nonce followed by the archive'),
    }),
  result: () =>
    z.strictObject({
      list: copyListSchema(),
      manifests: z.record(copyPathSchema(), z.string().max(32_768)),
      proofs: z.record(copyPathSchema(), Sha256Schema),
    }),
  class: () => 'observe',
  background: true,
  anyHost: true,
  describe: () => createMessage('step.copies.read'),
  touches: () => [],
  timeout: 900_000,
  undo: { irreversible: createMessage('step.copies.read.irreversible') },
  example: { installation: '0123456789abcdef', manifests: [], challenges: [] },
})
