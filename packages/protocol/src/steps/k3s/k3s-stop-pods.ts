import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema } from '../../base/ids.ts'
import { DROVER_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER, EXAMPLE_HOST } from '../examples.ts'

/**
 * Stops a k3s agent and its containers after a restore. The datastore's revision has gone back, so a watch
 * from before the restore would get neither an event nor an error.
 */
export const k3sStopPodsStep = defineStep({
  kind: 'k3s.stop-pods',
  summary:
    "Stops and disables a k3s agent that has run with an earlier incarnation, stops its containers, and records the new incarnation; doesn't start anything.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(2).describe('the new one'),
      seed: HostIdSchema.describe('the first server'),
    }),
  class: () => 'disrupt',
  describe: () => createMessage('step.k3s.stop-pods'),
  touches: () => [
    { what: 'unit', name: 'k3s-agent.service', how: 'changed' },
    { what: 'file', name: DROVER_LAYOUT.claim, how: 'changed' },
  ],
  effect: (view, host, { cluster, incarnation, seed }) => {
    const k3s = view.hosts[host]?.own.k3s
    const stopped = k3s ? { k3s: { ...k3s, state: 'stopped' as const, incarnation } } : {}
    return { hosts: { [host]: { claim: { cluster, incarnation, seed }, ...stopped } } }
  },
  timeout: 600_000,
  undo: 'undoes',
  example: { cluster: EXAMPLE_CLUSTER, incarnation: 2, seed: EXAMPLE_HOST },
})
