import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { CredentialGenerationsSchema } from '../../k3s/rotation.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/**
 * Reads a running server's k3s tokens for the coordinator, which needs them after it is restored from an
 * older backup.
 */
export const tokensReadStep = defineStep({
  kind: 'tokens.read',
  summary:
    'Reads the server token and the agent token that a running server uses, and encrypts them for the coordinator.',
  params: () => z.strictObject({ cluster: ClusterNameSchema, incarnation: z.int().min(1) }),
  result: () =>
    z.strictObject({
      sealed: z.string().max(60_000).describe('the tokens, base64url, encrypted for answerTo'),
      held: CredentialGenerationsSchema.describe('which revision of each token and key the server has'),
    }),
  class: () => 'observe',
  describe: ({ cluster }) => createMessage('step.tokens.read', { cluster }),
  touches: () => [],
  undo: 'undoes',
  example: { cluster: EXAMPLE_CLUSTER, incarnation: 1 },
})
