import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { K3S_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/** Restores k3s settings that Drover 0.1.0 wrote wrongly when it took over an existing cluster. */
export const k3sRepairSettingsStep = defineStep({
  kind: 'k3s.repair-settings',
  summary:
    'Restores keys of 60-adopted.yaml that Drover 0.1.0 wrote wrongly, from the files in before-drover. Restarts nothing.',
  params: () =>
    z.strictObject({
      role: z.enum(['server', 'agent']),
      cluster: ClusterNameSchema.describe('must be the cluster of the claim'),
      keys: z.array(z.string()).describe('the keys that it may change or remove'),
    }),
  result: () => z.strictObject({}),
  class: () => 'prepare',
  describe: ({ keys }) => createMessage('step.k3s.repair-settings', { options: keys.join(', ') }),
  touches: () => [{ what: 'file', name: K3S_LAYOUT.adopted, how: 'changed' }],
  effect: (view, host, { keys }) => {
    const config = view.hosts[host]?.own.config ?? null
    if (config === null) return {}
    // Only the host knows what the repaired keys become.
    const kept = Object.entries(config.kept ?? {}).filter(([key]) => !keys.includes(key))
    return {
      hosts: {
        [host]: {
          config: {
            ...config,
            repairable: undefined,
            ...(config.kept && { kept: Object.fromEntries(kept) }),
          },
        },
      },
    }
  },
  undo: 'undoes',
  example: { role: 'server', cluster: EXAMPLE_CLUSTER, keys: ['kubelet-arg', 'max-pods'] },
})
