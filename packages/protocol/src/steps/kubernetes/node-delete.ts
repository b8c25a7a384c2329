import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema, NodeNameSchema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_NODE } from '../examples.ts'

/** Deletes the Node of a host that no longer runs k3s. The step runs on a working server. */
export const nodeDeleteStep = defineStep({
  kind: 'node.delete',
  summary:
    "Deletes the Node of a host that has left, and the secret with its node password, and waits until it is gone and doesn't come back. For a server, k3s also removes its etcd member.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      member: HostIdSchema.describe('the host that has left'),
      node: NodeNameSchema.describe('its Node'),
      role: z.enum(['server', 'agent']).describe('the role that it had'),
      longhorn: z
        .literal(true)
        .optional()
        .describe("also deletes its Longhorn node, unless that has a volume's last replica"),
    }),
  result: () => z.strictObject({ seconds: z.int().min(0) }),
  class: ({ role }) => (role === 'server' ? 'membership' : 'disrupt'),
  approvalIdentity: ({ longhorn: _longhorn, ...params }, host) => [host, params],
  describe: (params) => createMessage('step.node.delete', { host: params.node }),
  touches: (params) => [
    { what: 'node', name: params.node, how: 'removed' },
    ...(params.role === 'server'
      ? [{ what: 'member' as const, name: `${params.node} of etcd`, how: 'removed' as const }]
      : []),
  ],
  effect: (_view, _host, params) => ({ hosts: { [params.member]: { node: 'absent' } } }),
  undo: { irreversible: createMessage('step.node.delete.irreversible') },
  example: { ...EXAMPLE_NODE, role: 'agent' },
})
