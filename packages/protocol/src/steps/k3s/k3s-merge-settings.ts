import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { K3sConfigSchema, renderK3sConfig } from '../../k3s/config.ts'
import { K3S_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/**
 * Moves settings that an adoption left outside the spec under the spec's control, without changing the
 * effective k3s config.
 */
export const k3sMergeSettingsStep = defineStep({
  kind: 'k3s.merge-settings',
  summary:
    "Moves keys from 60-adopted.yaml into Drover's drop-in, so that the spec decides them from then on. k3s reads the same settings as before, and isn't restarted.",
  params: () =>
    z.strictObject({
      role: z.enum(['server', 'agent']),
      cluster: ClusterNameSchema.describe('must be the cluster of the claim'),
      keys: z.array(z.string().max(64)).describe('the keys to remove from 60-adopted.yaml'),
      config: K3sConfigSchema.describe("Drover's drop-in with those keys"),
    }),
  class: () => 'prepare',
  describe: ({ keys }) => createMessage('step.k3s.merge-settings', { options: keys.join(', ') }),
  touches: () => [
    { what: 'file', name: K3S_LAYOUT.dropIn, how: 'changed' },
    { what: 'file', name: K3S_LAYOUT.adopted, how: 'changed' },
  ],
  effect: (view, host, { keys, config }) => {
    const before = view.hosts[host]?.own.config ?? null
    if (before === null) return {}
    const rest = <T>(all: Readonly<Record<string, T>>): Record<string, T> =>
      Object.fromEntries(Object.entries(all).filter(([key]) => !keys.includes(key)))
    const kept = rest(before.kept ?? {})
    const after = {
      text: renderK3sConfig(config),
      overridden: rest(before.overridden),
      kept: Object.keys(kept).length === 0 ? undefined : kept,
    }
    return { hosts: { [host]: { config: { ...before, ...after } } } }
  },
  undo: 'undoes',
  example: {
    role: 'server',
    cluster: EXAMPLE_CLUSTER,
    keys: ['write-kubeconfig-mode'],
    config: {
      'node-name': 'one',
      'node-ip': '10.0.0.11',
      disable: ['traefik'],
      'write-kubeconfig-mode': '644',
    },
  },
})
