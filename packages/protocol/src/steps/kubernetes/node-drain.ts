import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema, NodeNameSchema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_NODE } from '../examples.ts'

/**
 * Drains a Node before its host leaves the cluster, is upgraded or reboots. The step runs on a working
 * server, and `node.uncordon` follows if the host stays.
 */
export const nodeDrainStep = defineStep({
  kind: 'node.drain',
  summary:
    'Cordons the Node of a host that is leaving, being upgraded or rebooted, and evicts its pods, within their disruption budgets; DaemonSet pods stay, and emptyDir data is lost.',
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      member: HostIdSchema.describe('the host that is drained'),
      node: NodeNameSchema.describe('its Node'),
      returns: z
        .literal(true)
        .optional()
        .describe('the host stays: its Node gets a label by which Drover knows that it has to uncordon it'),
      force: z
        .literal(true)
        .exactOptional()
        .describe(
          'delete its pods without regard to disruption budgets; only where a person has asked for that',
        ),
      keepReady: z
        .strictObject({ workloads: z.array(z.string().max(400)), seconds: z.int().min(1) })
        .exactOptional()
        .describe("wait this long for a replacement before evicting one of these workloads' last ready pod"),
    }),
  result: () => z.strictObject({ seconds: z.int().min(0) }),
  class: () => 'disrupt',
  // `force` and `keepReady` needn't match the approved plan, because they are set after the approval. For an upgrade,
  // the executing host needn't match either, because any server may do the drain.
  approvalIdentity: ({ force: _force, keepReady: _keepReady, ...params }, host) =>
    params.returns === true ? [params] : [host, params],
  describe: ({ node, force }) =>
    createMessage(force ? 'step.node.drain.force' : 'step.node.drain', { host: node }),
  touches: (params) => [{ what: 'node', name: params.node, how: 'changed' }],
  // A Node that was already cordoned isn't labelled as drained by Drover, so it stays cordoned afterwards.
  effect: (view, _host, { member, returns }) => {
    const { node, drained = false } = view.hosts[member]?.external ?? {}
    const labelled = returns === undefined ? {} : { drained: drained || node !== 'cordoned' }
    return { hosts: { [member]: { node: 'cordoned', evicted: true, ...labelled } } }
  },
  timeout: 420_000,
  undo: 'undoes',
  example: EXAMPLE_NODE,
})
