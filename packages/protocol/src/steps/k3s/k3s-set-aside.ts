import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema } from '../../base/ids.ts'
import { DROVER_LAYOUT, K3S_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import type { HostFacts } from '../../facts/view.ts'
import { predictDriftRepaired } from '../../facts/drift.ts'
import { EXAMPLE_CLUSTER, EXAMPLE_HOST } from '../examples.ts'

/** Predicts the k3s state that a server reports after k3s is stopped and its data is moved away. */
export const predictK3sWithoutData = (
  known: HostFacts['k3s'] | undefined,
  incarnation: number,
): Partial<Pick<HostFacts, 'k3s'>> => {
  if (!known) return {}
  const { datastore: _gone, ...k3s } = known
  return { k3s: { ...k3s, state: 'stopped', wasActive: false, incarnation } }
}

/**
 * Stops k3s on a server and moves its old data to a rollback copy, so that the server can join a cluster that
 * was restored from a snapshot.
 */
export const k3sSetAsideStep = defineStep({
  kind: 'k3s.set-aside',
  summary:
    "Stops k3s on a server whose data is from an earlier incarnation, sets that data aside, and records the new incarnation; doesn't start anything.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(2).describe('the new one'),
      seed: HostIdSchema.describe('the host that starts from a snapshot; never this one'),
      stopsPods: z.literal(true).optional().describe("also stop the host's containers"),
    }),
  result: () =>
    z.strictObject({
      aside: z.string().nullable().describe('where its data was set aside; null: it had none'),
    }),
  class: () => 'destroy',
  // `stopsPods` needn't match the approved plan, because Drover may have been updated since the approval.
  approvalIdentity: ({ stopsPods: _stopsPods, ...params }, host) => [host, params],
  describe: (params) =>
    createMessage(params.stopsPods === true ? 'step.k3s.set-aside.pods' : 'step.k3s.set-aside', {
      cluster: params.cluster,
      incarnation: params.incarnation,
    }),
  touches: (params) => [
    { what: 'unit', name: 'k3s.service', how: 'changed' },
    { what: 'file', name: `${K3S_LAYOUT.data}/server/db.before-${String(params.incarnation)}`, how: 'made' },
    { what: 'file', name: `${K3S_LAYOUT.data}/server/db`, how: 'removed' },
    { what: 'file', name: DROVER_LAYOUT.wasActive, how: 'removed' },
    { what: 'file', name: DROVER_LAYOUT.claim, how: 'changed' },
  ],
  effect: (view, host, params) => {
    const { cluster, incarnation, seed } = params
    const stopped = {
      ...predictK3sWithoutData(view.hosts[host]?.own.k3s, incarnation),
      ...predictDriftRepaired(view.hosts[host], ['datastore']),
    }
    return {
      hosts: { [host]: { claim: { cluster, incarnation, seed }, etcd: 'none', listed: 'none', ...stopped } },
    }
  },
  timeout: 600_000,
  undo: 'undoes',
  example: { cluster: EXAMPLE_CLUSTER, incarnation: 2, seed: EXAMPLE_HOST },
})
