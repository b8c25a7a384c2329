import * as z from 'zod'
import { ClusterNameSchema, NodeNameSchema } from '../base/ids.ts'
import { createMessage } from '../messages/format-message.ts'
import { defineStep } from './define-step.ts'
import { EXAMPLE_CLUSTER } from './examples.ts'

/** The most pods, and the most volumes, that a result names. */
export const MAX_FREED_NAMES = 50

const name = () => z.string().max(400)

/** What was on a Node when its host was declared off. */
export const freedSchema = () =>
  z.strictObject({
    pods: z
      .array(
        z.strictObject({
          name: name().describe('namespace/name'),
          state: z
            .enum(['freed', 'local-volume', 'tolerates', 'remains'])
            .describe(
              'local-volume: deleted, but its data is on the host; tolerates: it tolerates the taint, and stays; remains: not deleted yet',
            ),
        }),
      )
      .max(MAX_FREED_NAMES)
      .describe('pods of StatefulSets, and pods with a PersistentVolumeClaim'),
    volumes: z
      .array(z.strictObject({ name: name(), isDetached: z.boolean() }))
      .max(MAX_FREED_NAMES)
      .describe('PersistentVolumes that were attached to the Node'),
    omitted: z.int().min(0).describe('how many more pods and volumes there were'),
  })
export type Freed = z.infer<ReturnType<typeof freedSchema>>

/** The step runs beside a drain, which may be waiting for the pods of that very Node. */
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
  effect: () => ({}),
  undo: { irreversible: createMessage('step.node.declare-off.irreversible') },
  example: { cluster: EXAMPLE_CLUSTER, incarnation: 1, node: 'two' },
})
