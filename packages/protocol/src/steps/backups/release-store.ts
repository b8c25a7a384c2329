import * as z from 'zod'
import {
  copyBudgetSchema,
  copyListSchema,
  HOST_COPY_LAYOUT,
  installationIdSchema,
} from '../../backups/host-copies.ts'
import { Sha256Schema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

export const releaseStoreStep = defineStep({
  kind: 'release.store',
  summary:
    "Stores the coordinator's release, with a `drover-coordinator` command that installs it for a recovery, or removes both.",
  params: () =>
    z.strictObject({
      installation: installationIdSchema(),
      files: z
        .array(
          z.strictObject({
            name: z.string().regex(/^\w[\w.+-]{0,127}(?:\/\w[\w.+-]{0,127}){0,3}$/),
            bytes: z.int().min(0),
            sha256: Sha256Schema,
          }),
        )
        .max(256)
        .readonly()
        .describe('empty: remove the release'),
      budgetBytes: copyBudgetSchema(),
    }),
  result: copyListSchema,
  class: () => 'prepare',
  background: true,
  anyHost: true,
  describe: ({ files }) => createMessage(files.length > 0 ? 'step.release.store' : 'step.release.remove'),
  touches: ({ files }) =>
    [HOST_COPY_LAYOUT.releases, HOST_COPY_LAYOUT.command].map((name) => ({
      what: 'file',
      name,
      how: files.length > 0 ? 'made' : 'removed',
    })),
  secrets: () => ['ticket'],
  timeout: 3_600_000,
  undo: { irreversible: createMessage('step.release.store.irreversible') },
  example: {
    installation: '0123456789abcdef',
    files: [{ name: 'coordinator.mjs', bytes: 4_194_304, sha256: 'a'.repeat(64) }],
    budgetBytes: null,
  },
})
