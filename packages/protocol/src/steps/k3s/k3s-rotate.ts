import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { DROVER_LAYOUT, K3S_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/** The description of each stage of each kind of rotation. */
const STAGES = {
  'server-token': ['step.k3s.rotate.server-token'],
  ca: ['step.k3s.rotate.ca'],
  'encryption-keys': ['step.k3s.rotate.key-1', 'step.k3s.rotate.key-2', 'step.k3s.rotate.key-3'],
  encryption: ['step.k3s.rotate.encryption-1', 'step.k3s.rotate.encryption-2'],
} as const

const ENCRYPTION_CONFIG = `${K3S_LAYOUT.data}/server/cred/encryption-config.json`

/**
 * The files on the server that each kind of rotation changes immediately. A CA rotation changes none, because
 * k3s reads the CAs from the datastore at its next start.
 */
const CHANGED_FILES = {
  'server-token': [K3S_LAYOUT.serverToken],
  ca: [],
  'encryption-keys': [ENCRYPTION_CONFIG],
  encryption: [ENCRYPTION_CONFIG],
} as const

/** Rotates a token or key that the datastore holds for all servers. The step runs on one running server. */
export const k3sRotateStep = defineStep({
  kind: 'k3s.rotate',
  summary:
    "Has a running server replace a token or key that the datastore keeps for all servers, and gives it to this server for its next start; doesn't restart anything.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      what: z.enum(['server-token', 'ca', 'encryption-keys', 'encryption']),
      to: z
        .int()
        .min(0)
        .describe('which of those that the cluster has had; 0: the first; of keys: which change of them'),
    }),
  class: () => 'disrupt',
  describe: ({ cluster, what, to }) =>
    createMessage(STAGES[what][(to - 1) % STAGES[what].length] ?? STAGES[what][0], { cluster }),
  touches: ({ what }) => [
    ...CHANGED_FILES[what].map((name) => ({ what: 'file', name, how: 'changed' }) as const),
    { what: 'file', name: DROVER_LAYOUT.held, how: 'changed' },
  ],
  effect: (view, host, { what, to }) => {
    const own = view.hosts[host]?.own
    const config = own?.config ?? { text: '', overridden: {} }
    return {
      hosts: {
        [host]: {
          config: { ...config, held: { ...config.held, [what]: to } },
          ...(own?.k3s ? { k3s: { ...own.k3s, current: false } } : {}),
        },
      },
    }
  },
  secrets: ({ what }) => (what === 'server-token' ? [what] : []),
  // One hour, because k3s re-encrypts only about five Secrets a second.
  timeout: 3_600_000,
  undo: { irreversible: createMessage('step.k3s.rotate.irreversible') },
  example: { cluster: EXAMPLE_CLUSTER, incarnation: 1, what: 'server-token', to: 1 },
})
