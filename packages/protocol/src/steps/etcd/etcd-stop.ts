import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema } from '../../base/ids.ts'
import { RaftPositionSchema } from '../../base/raft-position.ts'
import { DROVER_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER, EXAMPLE_HOST } from '../examples.ts'

/**
 * Stops a server before its cluster moves to new addresses. Once a majority of the servers has run this step,
 * the old cluster accepts no more writes, and the first server has every committed write.
 */
export const etcdStopStep = defineStep({
  kind: 'etcd.stop',
  summary:
    "Stops and disables k3s on a server of a cluster that moves to new addresses, and checks that the first server's etcd log is at least as new as its own; pods and data stay.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(2).describe('the new one'),
      seed: HostIdSchema.describe('the host whose log the cluster continues from'),
      log: RaftPositionSchema.describe("the end of that host's log when the move was planned"),
    }),
  class: () => 'disrupt',
  describe: () => createMessage('step.etcd.stop'),
  touches: () => [
    { what: 'unit', name: 'k3s.service', how: 'changed' },
    { what: 'file', name: DROVER_LAYOUT.etcdStopped, how: 'made' },
  ],
  effect: (view, host, { incarnation }) => {
    const k3s = view.hosts[host]?.own.k3s
    const stopped = k3s ? { k3s: { ...k3s, state: 'stopped' as const } } : {}
    return { hosts: { [host]: { ...stopped, etcd: 'none', etcdStopped: incarnation } } }
  },
  timeout: 600_000,
  undo: 'undoes',
  example: { cluster: EXAMPLE_CLUSTER, incarnation: 2, seed: EXAMPLE_HOST, log: { term: 4, index: 81_250 } },
})
