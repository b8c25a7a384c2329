import * as z from 'zod'
import {
  copyBudgetSchema,
  copyListSchema,
  copyPathSchema,
  copyPathsSchema,
  HOST_COPY_LAYOUT,
  installationIdSchema,
} from '../../backups/host-copies.ts'
import { Sha256Schema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

export const copiesStoreStep = defineStep({
  kind: 'copies.store',
  summary:
    'Downloads an encrypted backup from the coordinator, checks its size and SHA-256, and then deletes the copies that it replaces.',
  params: () =>
    z.strictObject({
      installation: installationIdSchema(),
      add: z
        .strictObject({
          path: copyPathSchema(),
          bytes: z.int().min(0),
          sha256: Sha256Schema,
          manifest: z.string().max(32_768),
        })
        .nullable(),
      drop: copyPathsSchema().describe('deleted once the new copy is complete'),
      spare: copyPathsSchema().describe('already replaced, and deleted first if that makes room'),
      budgetBytes: copyBudgetSchema(),
    }),
  result: copyListSchema,
  class: () => 'prepare',
  background: true,
  anyHost: true,
  describe: () => createMessage('step.copies.store'),
  touches: () => [{ what: 'file', name: HOST_COPY_LAYOUT.copies, how: 'changed' }],
  secrets: () => ['ticket'],
  timeout: 3_600_000,
  undo: { irreversible: createMessage('step.copies.store.irreversible') },
  example: {
    installation: '0123456789abcdef',
    add: {
      path: '0123456789abcdef/coordinator/20260101T000000Z-aaaaaaaaaaaa',
      bytes: 4_194_304,
      sha256: 'a'.repeat(64),
      manifest: '{}\n{}\n',
    },
    drop: [],
    spare: [],
    budgetBytes: null,
  },
})
