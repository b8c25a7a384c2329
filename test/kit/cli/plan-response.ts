import type { ClusterSpec, PlanResponse, HostView } from '@drover/protocol'
import { buildPlan } from '../../../packages/coordinator/src/core/reconciler/build-plan.ts'
import { planView } from '../../../packages/coordinator/src/clusters/plans/plan-view.ts'
import { emptyFleetState } from '../../../packages/coordinator/src/fleet/state/fleet-state.ts'
import { buildHost, type TestHostSpec } from '../builders/host.ts'
import { hostIdOf } from '../builders/host-id.ts'
import { buildPlannerInput } from '../builders/planner-input.ts'
import { SAMPLE_IDS } from './fixtures.ts'

/**
 * Builds hosts named `node-1` onwards. The first `servers` are labelled role=server, and the rest
 * role=worker.
 */
export const buildLabelledHosts = (
  servers: number,
  agents: number,
  patch: Partial<TestHostSpec> = {},
): readonly HostView[] =>
  Array.from({ length: servers + agents }, (_, at) =>
    buildHost({
      name: `node-${String(at + 1)}`,
      ip: `10.0.0.${String(at + 11)}`,
      labels: { role: at < servers ? 'server' : 'worker' },
      ...patch,
    }),
  )

/** Runs the real planner on the hosts and spec, and returns the plan as the API would. */
export const buildPlanResponse = (hosts: readonly HostView[], spec: ClusterSpec): PlanResponse => {
  const { input, runnersUp, findings } = buildPlannerInput({ hosts, spec })
  const state = emptyFleetState()
  for (const { name } of hosts) state.hosts.set(hostIdOf(name), { id: hostIdOf(name), name } as never)
  const row = {
    id: SAMPLE_IDS.forecast,
    hash: 'a'.repeat(64),
    cluster: spec.cluster,
    created_at: 0,
    created_by: 'anna',
    approved_at: null,
  }
  return planView(state, row as never, {
    content: buildPlan(input, { runnersUp, findings }),
    run: null,
  })
}
