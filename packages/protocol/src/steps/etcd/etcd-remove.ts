import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema, NodeNameSchema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_NODE } from '../examples.ts'

/** Removes another server's etcd member. The step runs on a voting server. */
export const etcdRemoveStep = defineStep({
  kind: 'etcd.remove',
  summary:
    "Removes from the cluster the etcd member of a server that is leaving, or a learner that is stuck, through etcd's own API on a server that is a voter; refuses if the remaining members wouldn't have a quorum.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      member: HostIdSchema.describe('the host whose member is removed'),
      node: NodeNameSchema.describe('its Node, which its member is named after'),
      ip: z.string().max(64).describe('its node address, at which its peers reach it'),
      only: z.enum(['learner', 'any']).describe('learner: never remove a voter'),
    }),
  result: () => z.strictObject({ voters: z.int().min(1).describe('the members that remain') }),
  class: () => 'membership',
  describe: (params) =>
    createMessage(params.only === 'learner' ? 'step.etcd.remove.learner' : 'step.etcd.remove', {
      host: params.node,
    }),
  touches: (params) => [{ what: 'member', name: `${params.node} of etcd`, how: 'removed' }],
  effect: (_view, _host, params) => ({ hosts: { [params.member]: { listed: 'none', etcd: 'none' } } }),
  undo: { irreversible: createMessage('step.etcd.remove.irreversible') },
  example: { ...EXAMPLE_NODE, ip: '10.0.0.12', only: 'any' },
})
