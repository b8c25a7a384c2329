import * as z from 'zod'
import { AGENT_LAYOUT } from '../../agent-update/layout.ts'
import { keyRotationsSchema, releaseKeySchema } from '../../agent-update/release.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

export const agentRekeyStep = defineStep({
  kind: 'agent.rekey',
  summary: 'Replaces the pinned release key with a successor that the pinned key has signed.',
  params: () => z.strictObject({ key: releaseKeySchema(), rotations: keyRotationsSchema() }),
  class: () => 'prepare',
  background: true,
  anyHost: true,
  describe: () => createMessage('step.agent.rekey'),
  touches: () => [{ what: 'file', name: AGENT_LAYOUT.releaseKey, how: 'changed' }],
  undo: { irreversible: createMessage('step.agent.rekey.irreversible') },
  example: {
    key: `drvr1_${'b'.repeat(56)}`,
    rotations: [
      { from: `drvr1_${'a'.repeat(56)}`, to: `drvr1_${'b'.repeat(56)}`, signature: 'A'.repeat(86) },
    ],
  },
})
