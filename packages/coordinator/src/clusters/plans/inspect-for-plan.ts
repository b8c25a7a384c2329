import { createMessage, type Finding } from '@drover/protocol'
import type { InspectionTopic } from '@drover/protocol/inspections'
import { LONGHORN_UPGRADE_CHECK } from '../../core/planner/addons/check-longhorn-risks.ts'
import { finding } from '../../core/planner/finding.ts'
import { DISPLACED_PODS_CHECK } from '../../core/planner/kubelet/check-displaced-pods.ts'
import { INTERRUPTIONS_CHECK } from '../../core/planner/maintenance/check-interruptions.ts'
import { JOBS_CHECK } from '../../core/planner/maintenance/check-jobs.ts'
import type { PlanCheck, PlanIntent, PlanReview } from '../../core/planner/plan-check.ts'
import { API_CLIENTS_CHECK, HELM_RELEASES_CHECK } from '../../core/planner/upgrade/check-api-use.ts'
import { DROPPED_CRDS_CHECK, GATEWAY_CRDS_CHECK } from '../../core/planner/upgrade/check-packaged-crds.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'
import { type InspectDeps, inspectingServersOf, inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'

type Check = (context: InspectDeps, cluster: ClusterRow, intent: PlanIntent) => Promise<PlanReview>

const unansweredLevelOf = (capability: number, requiredFrom: number | undefined): Finding['level'] => {
  if (requiredFrom === undefined) return 'note'
  return capability < requiredFrom ? 'asks' : 'fatal'
}

const onServers =
  <T extends InspectionTopic>(check: PlanCheck<T>): Check =>
  async (context, cluster, intent) => {
    const { topic, what, servers, requiredFrom, findings } = check
    const params = check.params(intent)
    if (params === null) return () => []
    const asked = inspectingServersOf(context, cluster).slice(0, servers === 'one' ? 1 : Infinity)
    const answers = await Promise.all(
      asked.map(async (host) => ({
        server: host.id,
        level: unansweredLevelOf(host.capability, requiredFrom),
        ...(await inspectServer(context, host, { topic, params })),
      })),
    )
    const reports = answers.flatMap(({ server, report }) => (report === null ? [] : [{ server, report }]))
    const gaps = answers.flatMap(({ level, error: why }) =>
      why === null
        ? []
        : finding(level, createMessage('finding.not-inspected', { what, cluster: cluster.name, why })),
    )
    return (plan, input) => [...gaps, ...(reports.length === 0 ? [] : findings(reports, { plan, input }))]
  }

const CHECKS: readonly Check[] = [
  onServers(INTERRUPTIONS_CHECK),
  onServers(JOBS_CHECK),
  onServers(DISPLACED_PODS_CHECK),
  onServers(HELM_RELEASES_CHECK),
  onServers(LONGHORN_UPGRADE_CHECK),
  onServers(API_CLIENTS_CHECK),
  onServers(DROPPED_CRDS_CHECK),
  onServers(GATEWAY_CRDS_CHECK),
]

/** Asks an existing cluster's servers what a plan needs to know. Call it without the global lock. */
export const inspectForPlan = async (
  context: InspectDeps,
  intent: Omit<PlanIntent, 'approved' | 'view'>,
): Promise<PlanReview> => {
  const cluster = context.state.clusters.get(intent.spec.cluster)
  if (cluster === undefined) return () => []
  const view = buildPlannerView(context.state, {
    cluster: cluster.name,
    hosts: 'members',
    now: context.now(),
  })
  const reviews = await Promise.all(
    CHECKS.map((check) => check(context, cluster, { ...intent, approved: cluster, view })),
  )
  return (plan, input) => reviews.flatMap((review) => review(plan, input))
}
