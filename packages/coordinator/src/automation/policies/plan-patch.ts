import { type Action, formatMessage, type Message, type Plan } from '@drover/protocol'
import { createRequestPlan, type StoredPlan } from '../../clusters/plans/create-plan.ts'
import { inspectForPlan, PACKAGED_CHART_CHECKS } from '../../clusters/plans/inspect-for-plan.ts'
import { waitForLeftoverOrders } from '../../clusters/requests/plan-request.ts'
import { checkLostFiles } from '../../core/planner/upgrade/check-lost-files.ts'
import { isUncheckedUpgrade } from '../../core/planner/upgrade/check-traefik-values.ts'
import { actionsOf, describeAction } from '../../core/rollouts/compare-plans.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { findPatchHold } from '../../clusters/auto-patch/release-holds.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'
import {
  findArtifacts,
  findUnlistedBinaries,
  hasUnapprovedBinary,
} from '../../hosts/releases/find-artifacts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { approvablePlan, findUnhealthy, type PolicyDeps } from './auto-approve.ts'

export const PATCH_APPROVER = 'upgrade.autoPatch in the spec'

const UPGRADE_STEPS: readonly Action['kind'][] = [
  'binary.install',
  'snapshot.take',
  'node.drain',
  'k3s.start',
  'node.uncordon',
]

/** The warnings about harm that an upgrade would do. A person must read them first. */
const BLOCKING_WARNINGS: readonly Message['code'][] = [
  'finding.other-upgrader',
  'finding.pinned-template',
  'finding.manifests-undone',
  'finding.goes-back',
]

/**
 * Returns the approved config with another release, or why that release can't be used. Nothing else is
 * resolved again, so it picks up no new host, secret or add-on setting.
 */
export const resolvePatch = async (
  context: PolicyDeps,
  cluster: ClusterRow,
  version: string,
): Promise<Pick<Plan, 'spec' | 'resolved' | 'findings'> | string> => {
  const { state, now } = context
  const spec = { ...cluster.spec, k3s: { ...cluster.spec.k3s, version } }
  const view = buildPlannerView(state, { cluster: cluster.name, hosts: 'members', now: now() })
  const archs = new Set(Object.values(view.hosts).map(({ arch }) => arch))
  const { artifacts, findings, lost } = await findArtifacts(context, spec, archs)
  const unread = findings.find(({ said }) => said.code === 'finding.no-sums')
  if (unread !== undefined) return formatMessage(unread.said)
  // A forced drain applies only to the run in which it was forced.
  const { forced: _forced, ...kept } = cluster.resolved
  const resolved = { ...kept, artifacts }
  if (await hasUnapprovedBinary(context, await findUnlistedBinaries(context, { spec, resolved })))
    return "the release's checksums don't confirm the imported binary, so only an admin may approve it, or import it again"
  return { spec, resolved, findings: [...findings, ...checkLostFiles({ spec, view }, lost)] }
}

const planUpgrade = async (
  context: PolicyDeps,
  cluster: ClusterRow,
  version: string,
): Promise<StoredPlan | string> => {
  const patch = await resolvePatch(context, cluster, version)
  if (typeof patch === 'string') return patch
  const { spec, resolved, findings } = patch
  await waitForLeftoverOrders(context, cluster.name)
  const review = await inspectForPlan(context, { kind: 'spec', spec, resolved }, PACKAGED_CHART_CHECKS)
  return createRequestPlan(context, {
    cluster: { ...cluster, spec, resolved },
    requests: [],
    by: PATCH_APPROVER,
    findings,
    review,
    isDryRun: true,
  })
}

const findMoreThanUpgrade = (state: FleetState, plan: Plan): string | null => {
  const other = actionsOf(plan).find(({ kind }) => !UPGRADE_STEPS.includes(kind))
  if (other !== undefined)
    return `its plan has more than the upgrade (${describeAction(other, hostNameOf(state, other.host))}): review that with drover apply ${plan.cluster}`
  const warning = plan.findings.find(
    (one) => BLOCKING_WARNINGS.includes(one.said.code) || isUncheckedUpgrade(one),
  )
  return warning === undefined ? null : formatMessage(warning.said)
}

/** Plans a cluster's upgrade to a patch release, or returns why it can't be approved automatically. */
export const planPatch = (
  context: PolicyDeps,
  cluster: ClusterRow,
  version: string,
): Promise<StoredPlan | string> =>
  approvablePlan(context.state, {
    plan: async () => (await findUnhealthy(context, cluster)) ?? planUpgrade(context, cluster, version),
    // Another rollout may have begun during the planning.
    precondition: (plan) =>
      findPatchHold(context.state, cluster, version) ?? findMoreThanUpgrade(context.state, plan),
  })
