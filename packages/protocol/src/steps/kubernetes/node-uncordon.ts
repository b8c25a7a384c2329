import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema, NodeNameSchema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_NODE } from '../examples.ts'

/** Uncordons a Node that Drover drained. Any other cordon stays, unless `always` is set. */
export const nodeUncordonStep = defineStep({
  kind: 'node.uncordon',
  // Another Node's drain may be waiting for a pod that can run only on the cordoned Node.
  queue: (_params, isDraining) => (isDraining() ? 'urgent' : 'main'),
  summary:
    'Uncordons a Node that Drover has drained for an upgrade or reboot, and removes the label that says so. Any other Node is uncordoned only for `drover uncordon HOST`.',
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      member: HostIdSchema.describe('the host that accepts pods again'),
      node: NodeNameSchema.describe('its Node'),
      always: z.literal(true).exactOptional().describe('also if someone else has cordoned it'),
    }),
  class: () => 'prepare',
  approvalIdentity: (params, host) => (params.always === true ? [params] : [host, params]),
  describe: (params) => createMessage('step.node.uncordon', { host: params.node }),
  touches: (params) => [{ what: 'node', name: params.node, how: 'changed' }],
  effect: (_view, _host, params) => ({ hosts: { [params.member]: { node: 'ready', drained: false } } }),
  undo: { irreversible: createMessage('step.node.uncordon.irreversible') },
  example: EXAMPLE_NODE,
})
