import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema, NodeNameSchema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_NODE } from '../examples.ts'

/** The last step of `drover drain`. Afterwards the Node looks as if a user had cordoned it with kubectl. */
export const nodeCordonStep = defineStep({
  kind: 'node.cordon',
  summary:
    'Cordons a Node until a user uncordons it, and removes the label by which Drover would uncordon it after a run.',
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      member: HostIdSchema.describe('the host that accepts no pods'),
      node: NodeNameSchema.describe('its Node'),
    }),
  class: () => 'prepare',
  approvalIdentity: (params) => [params],
  describe: ({ node }) => createMessage('step.node.cordon', { host: node }),
  touches: ({ node }) => [{ what: 'node', name: node, how: 'changed' }],
  effect: (_view, _host, { member }) => ({ hosts: { [member]: { node: 'cordoned', drained: false } } }),
  undo: { irreversible: createMessage('step.node.cordon.irreversible') },
  example: EXAMPLE_NODE,
})
