import * as z from 'zod'
import { ClusterNameSchema, RequestIdSchema } from '../../base/ids.ts'
import { DROVER_LAYOUT, K3S_LAYOUT, k3sUnitFileOf, uninstallScriptOf } from '../../k3s/paths.ts'
import { EMPTY_SYSCTL_STATE } from '../../k3s/kubelet.ts'
import { DEFAULT_OWN_FACTS } from '../../facts/index.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER, EXAMPLE_REQUEST } from '../examples.ts'

/**
 * Releases k3s from Drover's management by moving its settings into the standard k3s files and removing
 * Drover's own.
 */
export const k3sReleaseStep = defineStep({
  kind: 'k3s.release',
  summary:
    "Moves the settings of k3s from Drover's files to those that k3s's own installer and docs use, removes what Drover noted about it, and leaves it running. On an etcd server, a timer takes snapshots until k3s restarts.",
  params: () =>
    z.strictObject({
      role: z.enum(['server', 'agent']),
      cluster: ClusterNameSchema.describe('must be the cluster of the claim'),
      request: RequestIdSchema,
    }),
  result: () => z.strictObject({ changed: z.array(z.string()).max(64) }),
  class: () => 'prepare',
  describe: ({ role, cluster }) => createMessage('step.k3s.release', { role, cluster }),
  touches: ({ role }) => [
    { what: 'file', name: K3S_LAYOUT.released, how: 'made' },
    { what: 'file', name: K3S_LAYOUT.dropIn, how: 'removed' },
    { what: 'unit', name: k3sUnitFileOf(role), how: 'changed' },
    { what: 'file', name: K3S_LAYOUT.killall, how: 'changed' },
    { what: 'file', name: uninstallScriptOf(role), how: 'changed' },
    { what: 'file', name: DROVER_LAYOUT.schedules, how: 'removed' },
    { what: 'file', name: DROVER_LAYOUT.claim, how: 'removed' },
  ],
  effect: (view, host) => {
    const own = view.hosts[host]?.own
    const was = own?.sysctls ?? EMPTY_SYSCTL_STATE
    return {
      hosts: {
        [host]: {
          binary: null,
          images: {},
          config: null,
          claim: null,
          sysctls: { ...was, kept: {}, before: {} },
          k3s: null,
          schedule: null,
          vip: { ...(own?.vip ?? DEFAULT_OWN_FACTS.vip), text: null, holds: false },
        },
      },
    }
  },
  undo: 'undoes',
  example: { role: 'server', cluster: EXAMPLE_CLUSTER, request: EXAMPLE_REQUEST },
})
