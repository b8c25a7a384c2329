import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { DROVER_LAYOUT, K3S_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { predictK3sWithoutData } from '../k3s/k3s-set-aside.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/** Discards the etcd member of a server whose address has changed, so that it can rejoin with the new address. */
export const etcdLeaveStep = defineStep({
  kind: 'etcd.leave',
  summary:
    "Stops k3s on a server that no longer has the address of its etcd member, and sets that member's data aside; pods and volumes stay. Refuses while the host has that address.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      ip: z.union([z.ipv4(), z.ipv6()]).describe('the address that it had'),
    }),
  class: () => 'membership',
  describe: ({ ip }) => createMessage('step.etcd.leave', { ip }),
  touches: () => [
    { what: 'unit', name: 'k3s.service', how: 'changed' },
    { what: 'file', name: K3S_LAYOUT.movedData, how: 'made' },
    { what: 'file', name: `${K3S_LAYOUT.data}/server/db`, how: 'removed' },
    { what: 'file', name: DROVER_LAYOUT.wasActive, how: 'removed' },
  ],
  effect: (view, host, { incarnation }) => ({
    hosts: { [host]: { etcd: 'none', ...predictK3sWithoutData(view.hosts[host]?.own.k3s, incarnation) } },
  }),
  timeout: 600_000,
  undo: 'undoes',
  example: { cluster: EXAMPLE_CLUSTER, incarnation: 1, ip: '10.0.0.12' },
})
