import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema, NodeNameSchema } from '../../base/ids.ts'
import { KeptLabelsSchema, LabelsAndTaintsSchema } from '../../k3s/labels-and-taints.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_NODE } from '../examples.ts'

/**
 * Applies the spec's labels and taints to a Node, and removes those from earlier specs. The step runs on a
 * working server.
 */
export const nodeLabelStep = defineStep({
  kind: 'node.label',
  summary:
    'Gives a Node the labels and taints that the spec has for it, and removes those that an earlier spec had. What others have set stays. k3s keeps running.',
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      member: HostIdSchema.describe('the host whose Node it is'),
      node: NodeNameSchema.describe('its Node'),
      given: LabelsAndTaintsSchema.describe(
        'all labels and taints that the spec has for it, as key=value and key=value:Effect',
      ),
      gone: LabelsAndTaintsSchema.optional().describe(
        "those that an earlier spec gave it; one that a user has changed since isn't removed",
      ),
      kept: KeptLabelsSchema.optional().describe(
        'those that others had set on the Node before its role changed; they are set once, and stay theirs',
      ),
    }),
  class: () => 'prepare',
  // Only the params must match the approved plan, not the executing host, because any server may label the
  // Node.
  approvalIdentity: (params) => [params],
  describe: ({ node: host, given, gone = [], kept = [] }) => {
    const words = { host, given: [...given, ...kept].join(', '), gone: gone.join(', ') }
    if (gone.length === 0) return createMessage('step.node.label', words)
    return createMessage(given.length === 0 ? 'step.node.label.less' : 'step.node.label.other', words)
  },
  touches: (params) => [{ what: 'node', name: params.node, how: 'changed' }],
  effect: (_view, _host, params) => ({ hosts: { [params.member]: { given: params.given } } }),
  undo: { irreversible: createMessage('step.node.label.irreversible') },
  example: { ...EXAMPLE_NODE, given: ['tier=web', 'dedicated=web:NoSchedule'] },
})
