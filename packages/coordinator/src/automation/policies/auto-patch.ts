import { type Action, createMessage, formatMessage, type Message, type Plan } from '@drover/protocol'
import { wantsAutoPatch } from '@drover/protocol/maintenance'
import { createRequestPlan, type StoredPlan } from '../../clusters/plans/create-plan.ts'
import { waitForLeftoverOrders } from '../../clusters/requests/plan-request.ts'
import { actionsOf, describeAction } from '../../core/rollouts/compare-plans.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { findPatchHold } from '../../fleet/state/patch-holds.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'
import { workingRunOf } from '../../fleet/state/run-progress.ts'
import { patchOutlookOf } from '../../health/status/auto-patch.ts'
import {
  findArtifacts,
  findUnlistedBinaries,
  hasUnapprovedBinary,
} from '../../hosts/releases/find-artifacts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { findUnhealthy, hasRunJustEnded, planAndAutoApprove, type PolicyDeps } from './auto-approve.ts'

const APPROVER = 'upgrade.autoPatch in the spec'

/** How many clusters install a release at once: this share of those with the policy, but at least `min`. */
const CONCURRENCY = { share: 0.1, min: 3 } as const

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

const dueVersionOf = ({ state, now }: PolicyDeps, cluster: ClusterRow): string | null => {
  const outlook = patchOutlookOf(state, cluster, now())
  return outlook?.state === 'due' ? (outlook.release?.version ?? null) : null
}

/** One cluster goes first as a canary, and the others follow a few at a time once one has the release. */
const hasRoomFor = (state: FleetState, version: string): boolean => {
  const followers = [...state.clusters.values()].filter(({ spec }) => wantsAutoPatch(spec))
  const upgrading = followers.filter(({ name }) => workingRunOf(state, name)?.origin === 'auto-patch')
  const hasVersion = ({ spec }: ClusterRow): boolean => spec.k3s.version === version
  const isProven = followers.some(
    (one) => hasVersion(one) && state.specRuns.get(one.name)?.state.kind === 'done',
  )
  return (
    upgrading.length < Math.max(CONCURRENCY.min, followers.length * CONCURRENCY.share) &&
    (isProven || !upgrading.some(hasVersion))
  )
}

/** Whether a release has waited long enough, the window is open, and nothing holds the cluster back. */
export const isPatchDue = (context: PolicyDeps, cluster: ClusterRow): boolean =>
  dueVersionOf(context, cluster) !== null

/**
 * Plans the approved config with another release. Nothing is resolved again, so the plan picks up no new
 * host, secret or add-on setting.
 */
const planPatch = async (
  context: PolicyDeps,
  cluster: ClusterRow,
  version: string,
): Promise<StoredPlan | string> => {
  const { state, now } = context
  const spec = { ...cluster.spec, k3s: { ...cluster.spec.k3s, version } }
  const { hosts } = buildPlannerView(state, { cluster: cluster.name, hosts: 'members', now: now() })
  const archs = new Set(Object.values(hosts).map(({ arch }) => arch))
  const { artifacts, findings } = await findArtifacts(context, spec, archs)
  const unread = findings.find(({ said }) => said.code === 'finding.no-sums')
  if (unread !== undefined) return formatMessage(unread.said)
  // A drain was forced only for the run that it blocked.
  const { forced: _forced, ...kept } = cluster.resolved
  const resolved = { ...kept, artifacts }
  if (await hasUnapprovedBinary(context, await findUnlistedBinaries(context, { spec, resolved })))
    return "the release's checksums don't confirm the imported binary, so only an admin may approve it, or import it again"
  await waitForLeftoverOrders(context, cluster.name)
  return createRequestPlan(context, {
    cluster: { ...cluster, spec, resolved },
    requests: [],
    by: APPROVER,
    findings,
    isDryRun: true,
  })
}

const findMoreThanUpgrade = (state: FleetState, plan: Plan): string | null => {
  const other = actionsOf(plan).find(({ kind }) => !UPGRADE_STEPS.includes(kind))
  if (other !== undefined)
    return `its plan has more than the upgrade (${describeAction(other, hostNameOf(state, other.host))}): review that with drover apply ${plan.cluster}`
  const warning = plan.findings.find(({ said }) => BLOCKING_WARNINGS.includes(said.code))
  return warning === undefined ? null : formatMessage(warning.said)
}

/** Upgrades a cluster to the patch release that is due. Throws the reason if it can't. */
export const installPatch = async (context: PolicyDeps, cluster: ClusterRow): Promise<void> => {
  const [{ state }, version] = [context, dueVersionOf(context, cluster)]
  if (version === null || !hasRoomFor(state, version)) return
  const unhealthy = await findUnhealthy(context, cluster)
  if (unhealthy !== null && hasRunJustEnded(context, cluster)) return
  const args = { cluster: cluster.name, version }
  await planAndAutoApprove(context, cluster, {
    task: 'auto-patch',
    kind: 'spec',
    by: APPROVER,
    startedMessage: createMessage('patch.begun', { ...args, have: cluster.spec.k3s.version }),
    blockedMessage: (why) => createMessage('patch.blocked', { ...args, why }),
    plan: async () => unhealthy ?? planPatch(context, cluster, version),
    // A rollout may have begun, or another cluster failed, during the planning.
    precondition: (plan) => findPatchHold(state, cluster, version) ?? findMoreThanUpgrade(state, plan),
  })
}
