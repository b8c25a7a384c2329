import * as z from 'zod'
import { ClusterNameSchema, NodeNameSchema } from '../../base/ids.ts'
import { freedSchema } from '../../maintenance/freed.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/** The step runs in parallel with any drain, because the drain may be waiting for this Node's pods. */
export const nodeDeclareOffStep = defineStep({
  kind: 'node.declare-off',
  queue: () => 'urgent',
  summary:
    'Gives the Node of a host that is off the taint `node.kubernetes.io/out-of-service`, unless its kubelet still reports, and waits until Kubernetes has deleted its pods and detached its volumes.',
  params: () =>
    z.strictObject({ cluster: ClusterNameSchema, incarnation: z.int().min(1), node: NodeNameSchema }),
  result: freedSchema,
  class: () => 'prepare',
  background: true,
  describe: ({ node }) => createMessage('step.node.declare-off', { host: node }),
  touches: ({ node }) => [{ what: 'node', name: node, how: 'changed' }],
  undo: { irreversible: createMessage('step.node.declare-off.irreversible') },
  example: { cluster: EXAMPLE_CLUSTER, incarnation: 1, node: 'two' },
})
