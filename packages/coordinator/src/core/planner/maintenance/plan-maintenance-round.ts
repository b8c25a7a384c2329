import type { HostId, PlannerInput, RequestOfKind, Round, Rule, RuleResult, Wait } from '@drover/protocol'
import { checkAgentCapabilities } from '../agent-support.ts'
import { applyPlannerRules } from '../apply-rules.ts'
import { isSkippableOfflineAgent, membersOf } from '../cluster-state/members.ts'
import { checkInvariants } from '../invariants/check-invariants.ts'
import { serveKubeconfig } from '../membership/serve-kubeconfig.ts'
import { takeSnapshots } from '../snapshots/take-snapshots.ts'
import { isSkippedAgentWait } from '../waits/wait-skipped-agent.ts'
import { awaitWorkloads } from './await-workloads.ts'
import { drainHosts, uncordonHosts } from './drain-hosts.ts'
import { rebootHosts } from './reboot-hosts.ts'
import type { MaintenanceRequest } from './request.ts'
import { restoreVolumesAndObjects } from '../restore/restore-namespace.ts'

type MaintenanceRunRequest = MaintenanceRequest | RequestOfKind<'restore-volumes'>

const serve = (input: PlannerInput, request: MaintenanceRunRequest): RuleResult => {
  if (request.kind === 'restore-volumes') return restoreVolumesAndObjects(input, request)
  if (request.kind === 'reboot') return rebootHosts(input, request.params)
  return request.kind === 'drain' ? drainHosts(input, request.params) : uncordonHosts(input, request.params)
}

/** An offline agent that missed an earlier run must still catch up after this one, which replaces that run. */
const missedChangeWaits = (
  input: PlannerInput,
  specRules: readonly Rule[],
  rebooted: ReadonlySet<HostId>,
): readonly Wait[] => {
  const offline = membersOf(input, 'agent')
    .filter((agent) => !rebooted.has(agent.id) && isSkippableOfflineAgent(input, agent))
    .map(({ id }) => id)
  if (offline.length === 0) return []
  return applyPlannerRules({ ...input, open: [] }, specRules).waits.filter(
    (wait) => isSkippedAgentWait(wait) && wait.on.every((id) => offline.includes(id)),
  )
}

/**
 * Plans a round of a reboot, drain, uncordon or restore of volumes. The spec's rules and checks don't apply
 * meanwhile: they would try to repair a host that is still booting, and add changes that the user didn't ask
 * for.
 */
export const planMaintenanceRound = (
  input: PlannerInput,
  request: MaintenanceRunRequest,
  specRules: readonly Rule[],
): Round => {
  const rule: Rule = { independent: true, decide: (now) => serve(now, request) }
  const { actions, waits } = awaitWorkloads(
    input,
    applyPlannerRules(input, [rule, takeSnapshots, serveKubeconfig]),
  )
  const rebooted = new Set(request.kind === 'reboot' ? request.params.hosts.map(({ id }) => id) : [])
  // A rebooting host has a wait of its own, with the request's time limit, and must never be skipped.
  const isReplaced = ({ kind, on }: Wait): boolean =>
    ['order', 'order-offline', 'skipped-agent', 'moved-member'].includes(kind) &&
    waits.some((own) => ['reboot', 'rebooted'].includes(own.kind) && own.on.some((id) => id === on[0]))
  return {
    actions,
    waits: [...waits.filter((wait) => !isReplaced(wait)), ...missedChangeWaits(input, specRules, rebooted)],
    findings: [...checkAgentCapabilities(input, actions), ...checkInvariants(input, actions)],
  }
}
