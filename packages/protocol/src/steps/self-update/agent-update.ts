import * as z from 'zod'
import { AGENT_LAYOUT } from '../../agent-update/layout.ts'
import { fileNameSchema, keyRotationsSchema, signedReleaseSchema } from '../../agent-update/release.ts'
import { Sha256Schema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

export const agentUpdateStep = defineStep({
  kind: 'agent.update',
  // The step restarts the Drover agent, so it waits in the main queue although it belongs to no cluster.
  queue: () => 'main',
  summary:
    'Verifies a signed release of the Drover agent, downloads the files that have changed, arms a rollback timer, and restarts the Drover agent, which must then connect.',
  params: () =>
    z.strictObject({
      signed: signedReleaseSchema(),
      rotations: keyRotationsSchema(),
      downloads: z
        .array(z.strictObject({ name: fileNameSchema(), bytes: z.int().min(1), sha256: Sha256Schema }))
        .max(32)
        .describe('each file as gzip'),
    }),
  result: () => z.strictObject({ release: z.string().max(128), downloadedBytes: z.int().min(0) }),
  class: () => 'disrupt',
  background: true,
  anyHost: true,
  describe: () => createMessage('step.agent.update'),
  touches: () => [
    { what: 'file', name: AGENT_LAYOUT.releases, how: 'changed' },
    { what: 'link', name: AGENT_LAYOUT.current, how: 'changed' },
    { what: 'unit', name: `${AGENT_LAYOUT.unit}.service`, how: 'changed' },
  ],
  timeout: 1_800_000,
  undo: 'undoes',
  example: {
    signed: { manifest: '{}', key: `drvr1_${'a'.repeat(56)}`, signature: 'A'.repeat(86) },
    rotations: [],
    downloads: [{ name: 'agent.cjs', bytes: 204_800, sha256: 'a'.repeat(64) }],
  },
})
