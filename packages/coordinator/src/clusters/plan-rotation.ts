import type { RotatableCredential, ResolvedConfig } from '@drover/protocol'
import { checkRotation } from '../core/planner/rotation/check-rotation.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { serverNodesWithoutHost } from './hostless-nodes.ts'
import { memberHostsOf } from '../fleet/state/queries.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import { nextRotationRevision } from '../hosts/orders/secrets/cluster-tokens.ts'
import type { StoredPlan } from './plans/create-plan.ts'
import { buildPlannerInput } from './planner-input.ts'
import { planWhenIdle, storeAndPlanRequest } from './requests/plan-request.ts'
import type { OperationDeps } from '../fleet/context.ts'

/** What to rotate and who requests it. */
type RotationOptions = {
  readonly what: RotatableCredential
  readonly by: string
}

/**
 * Raises the config's certificate rotation count to the one that hosts report, which is higher after a
 * database restore. CA rotations are subtracted first, because hosts include them in their count (see
 * `desiredCertificateGeneration`).
 */
const withHostCertificates = (state: FleetState, resolved: ResolvedConfig): ResolvedConfig => {
  const { certificates = 0, ca = 0 } = resolved.rotated ?? {}
  const counts = memberHostsOf(state, resolved.roles).map(
    ({ facts }) => facts?.value.facts.k3s?.certificates ?? 0,
  )
  const onHosts = Math.max(0, ...counts) - ca
  return onHosts > certificates
    ? { ...resolved, rotated: { ...resolved.rotated, certificates: onHosts } }
    : resolved
}

/** Stores a rotation request and creates the plan that brings every host to the new revision. */
export const planRotation = (
  context: OperationDeps,
  cluster: ClusterRow,
  { what, by }: RotationOptions,
): Promise<StoredPlan> =>
  planWhenIdle(context, cluster, async () => {
    const isRenewing = what === 'certificates' || what === 'ca'
    const resolved = isRenewing ? withHostCertificates(context.state, cluster.resolved) : cluster.resolved
    const revision = await nextRotationRevision(context, cluster.name, { what, resolved })
    const input = buildPlannerInput(context, cluster.name, { spec: cluster.spec, resolved })
    return storeAndPlanRequest(
      context,
      { ...cluster, resolved: { ...resolved, rotated: { ...resolved.rotated, [what]: revision } } },
      {
        kind: 'rotate',
        params: { what, revision },
        by,
        findings: checkRotation(input, what, serverNodesWithoutHost(context.state, cluster)),
      },
    )
  })
