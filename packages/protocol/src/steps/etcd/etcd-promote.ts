import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema, NodeNameSchema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_NODE } from '../examples.ts'

/**
 * Promotes a joining server's etcd learner as soon as etcd allows it, instead of waiting for the 15 s timer
 * of k3s.
 */
export const etcdPromoteStep = defineStep({
  kind: 'etcd.promote',
  summary:
    "Promotes the learner of a joining server to voter, through etcd's own API on a server that is already a voter.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      member: HostIdSchema.describe('the joining host'),
      node: NodeNameSchema.describe('its Node, which its member is named after'),
      ip: z.string().max(64).describe('its node address, at which its peers reach it'),
    }),
  result: () => z.strictObject({ id: z.string().max(20), voters: z.int().min(1) }),
  class: () => 'membership',
  describe: (params) => createMessage('step.etcd.promote', { host: params.node }),
  touches: (params) => [{ what: 'member', name: `${params.node} of etcd`, how: 'changed' }],
  effect: (_view, _host, params) => ({ hosts: { [params.member]: { etcd: 'voter', listed: 'voter' } } }),
  timeout: 420_000,
  undo: { irreversible: createMessage('step.etcd.promote.irreversible') },
  example: { ...EXAMPLE_NODE, ip: '10.0.0.12' },
})
