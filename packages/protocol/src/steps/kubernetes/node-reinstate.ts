import * as z from 'zod'
import { ClusterNameSchema, NodeNameSchema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/**
 * Reverses `node.declare-off`. The step runs in parallel with any drain, because the evicted pods may need
 * this Node.
 */
export const nodeReinstateStep = defineStep({
  kind: 'node.reinstate',
  queue: () => 'urgent',
  summary:
    "Removes the out-of-service taint that Drover gave a Node, once its kubelet is back and has released the deleted pods' volumes. Anyone else's taint stays.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      node: NodeNameSchema,
      always: z.literal(true).exactOptional().describe("also if the host isn't back"),
    }),
  result: () => z.strictObject({ wasOff: z.boolean().describe("false: it didn't have Drover's taint") }),
  class: () => 'prepare',
  background: true,
  describe: ({ node }) => createMessage('step.node.reinstate', { host: node }),
  touches: ({ node }) => [{ what: 'node', name: node, how: 'changed' }],
  undo: { irreversible: createMessage('step.node.reinstate.irreversible') },
  example: { cluster: EXAMPLE_CLUSTER, incarnation: 1, node: 'two', always: true },
})
