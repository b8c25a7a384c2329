import { createMessage } from '@drover/protocol'
import type { InspectionTopic } from '@drover/protocol/inspections'
import { LONGHORN_UPGRADE_CHECK } from '../../core/planner/addons/check-longhorn-risks.ts'
import { finding } from '../../core/planner/finding.ts'
import { DISPLACED_PODS_CHECK } from '../../core/planner/kubelet/check-displaced-pods.ts'
import { INTERRUPTIONS_CHECK } from '../../core/planner/maintenance/check-interruptions.ts'
import { JOBS_CHECK } from '../../core/planner/maintenance/check-jobs.ts'
import type { PlanCheck, PlanIntent, PlanReview } from '../../core/planner/plan-check.ts'
import { API_CLIENTS_CHECK, HELM_RELEASES_CHECK } from '../../core/planner/upgrade/check-api-use.ts'
import { DROPPED_CRDS_CHECK, GATEWAY_CRDS_CHECK } from '../../core/planner/upgrade/check-packaged-crds.ts'
import {
  checkTraefikValuesInSpec,
  TRAEFIK_VALUES_CHECK,
} from '../../core/planner/upgrade/check-traefik-values.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'
import { type InspectDeps, inspectingServersOf, inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'

type Check = (context: InspectDeps, cluster: ClusterRow, intent: PlanIntent) => Promise<PlanReview>

const onServers =
  <T extends InspectionTopic>(check: PlanCheck<T>): Check =>
  async (context, cluster, intent) => {
    const { topic, what, servers, ifUnanswered, findings } = check
    const params = check.params(intent)
    if (params === null) return () => []
    const asked = inspectingServersOf(context, cluster).slice(0, servers === 'one' ? 1 : Infinity)
    const answers = await Promise.all(
      asked.map(async (host) => ({
        server: host.id,
        ...(await inspectServer(context, host, { topic, params })),
      })),
    )
    const reports = answers.flatMap(({ server, report }) => (report === null ? [] : [{ server, report }]))
    const errors = answers.flatMap(({ error }) => error ?? [])
    const isUnasked = asked.length === 0 && ifUnanswered !== undefined && intent.isPlannedAgain !== true
    const gaps = (isUnasked ? ['no server is connected'] : errors).map((why) =>
      finding(
        ifUnanswered?.(params) ?? 'note',
        createMessage('finding.not-inspected', { what, cluster: cluster.name, why }),
      ),
    )
    return (plan, input) => [
      ...gaps,
      ...(reports.length === 0 ? [] : findings(reports, { plan, input, intent })),
    ]
  }

/** Even a patch release can bring other charts. */
export const PACKAGED_CHART_CHECKS: readonly Check[] = [
  onServers(DROPPED_CRDS_CHECK),
  onServers(GATEWAY_CRDS_CHECK),
  onServers(TRAEFIK_VALUES_CHECK),
  async (_context, _cluster, intent) => () => checkTraefikValuesInSpec(intent),
]

const CHECKS: readonly Check[] = [
  onServers(INTERRUPTIONS_CHECK),
  onServers(JOBS_CHECK),
  onServers(DISPLACED_PODS_CHECK),
  onServers(HELM_RELEASES_CHECK),
  onServers(LONGHORN_UPGRADE_CHECK),
  onServers(API_CLIENTS_CHECK),
  ...PACKAGED_CHART_CHECKS,
]

/** Asks an existing cluster's servers what a plan needs to know. Call it without the global lock. */
export const inspectForPlan = async (
  context: InspectDeps,
  intent: Omit<PlanIntent, 'approved' | 'view'>,
  checks = CHECKS,
): Promise<PlanReview> => {
  const cluster = context.state.clusters.get(intent.spec.cluster)
  if (cluster === undefined) return () => []
  const view = buildPlannerView(context.state, {
    cluster: cluster.name,
    hosts: 'members',
    now: context.now(),
  })
  const reviews = await Promise.all(
    checks.map((check) => check(context, cluster, { ...intent, approved: cluster, view })),
  )
  // The spec and the cluster often have the same values.
  return (plan, input) => {
    const findings = reviews.flatMap((review) => review(plan, input))
    return [...new Map(findings.map((one) => [JSON.stringify(one), one])).values()]
  }
}
