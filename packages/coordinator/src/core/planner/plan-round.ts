import type { PlannerInput, Round, Rule } from '@drover/protocol'
import { checkAgentCapabilities, checkRefusedSettings } from './agent-support.ts'
import { runPreflight } from './preflight/preflight.ts'
import { checkInvariants } from './invariants/check-invariants.ts'
import { awaitNodeAddresses } from './waits/await-node-addresses.ts'
import { withMovedMembersSkipped } from './addresses/skip-moved-members.ts'
import { applyPlannerRules } from './apply-rules.ts'
import { awaitLateReports } from './membership/await-quorum.ts'
import { evacuateHosts } from './maintenance/evacuate-hosts.ts'
import { withoutWaitsBehindCni } from './cni/other-cni.ts'
import { planMaintenanceRound } from './maintenance/plan-maintenance-round.ts'
import { awaitWorkloads } from './maintenance/await-workloads.ts'
import { maintenanceRequestOf } from './maintenance/request.ts'
import { withKeptSettingsMerged } from './adoption/merge-kept-settings.ts'
import { awaitRestoredWorkloads } from './maintenance/await-restored-workloads.ts'
import { planWithDeferredConfig } from './host-setup/defer-config.ts'
import { withoutRemovedHosts } from './cluster-state/without-removed-hosts.ts'
import { withCleanupAuthority } from './membership/replace-host-lost-hosts.ts'
import { explainCloudController } from './waits/wait-node.ts'
import { volumeRestoreRequestOf } from './restore/restore-volumes.ts'
import { planShutdownRound, shutdownRequestOf } from './maintenance/shut-down.ts'
import { recoverVolumes } from './restore/recover-volumes.ts'
import { checkDamagedStarts } from './host-setup/damaged-settings.ts'
import { withUpkeepFirst } from './cluster-state/record.ts'
import { exclusiveRulesFor, usualRulesFor } from './rules.ts'

type Draft = Omit<Round, 'findings'>
type Stage = (input: PlannerInput, draft: Draft) => Draft

/** Each stage holds back some of the actions that the rules want, or adds work that runs beside them. */
const USUAL_STAGES: readonly Stage[] = [
  awaitNodeAddresses,
  awaitLateReports,
  evacuateHosts,
  awaitWorkloads,
  recoverVolumes,
  awaitRestoredWorkloads,
]
const EXCLUSIVE_STAGES = USUAL_STAGES.filter((stage) => stage !== evacuateHosts && stage !== recoverVolumes)

const draftRound = (input: PlannerInput, exclusive: readonly Rule[] | null): Draft => {
  const wanted =
    exclusive === null
      ? planWithDeferredConfig(input, (assumed) => applyPlannerRules(assumed, usualRulesFor(input)))
      : applyPlannerRules(input, exclusive)
  const stages = exclusive === null ? USUAL_STAGES : EXCLUSIVE_STAGES
  return stages.reduce((draft, stage) => stage(input, draft), wanted)
}

/**
 * Runs the planner once and returns the actions to take now, what to wait for, and any findings. It is pure,
 * never throws, and never repeats a step already sent to a host. If any finding is `fatal`, none of the
 * actions may be sent.
 */
export const planRound = (rawInput: PlannerInput): Round => {
  const goal = withoutRemovedHosts(rawInput)
  const shutdown = shutdownRequestOf(goal)
  if (shutdown !== undefined) return planShutdownRound(goal, shutdown)
  const maintenance = maintenanceRequestOf(goal) ?? volumeRestoreRequestOf(goal)
  if (maintenance !== undefined)
    return planMaintenanceRound(goal, maintenance, exclusiveRulesFor(goal) ?? usualRulesFor(goal))

  const due = withUpkeepFirst(goal)
  const exclusive = exclusiveRulesFor(due)
  const input = exclusive === null ? withMovedMembersSkipped(due) : due
  const { actions, waits } = draftRound(input, exclusive)

  const checked = due === goal || goal.resolved.upkeep?.isAlone === true ? input : goal
  return {
    actions: actions.map((action) => withCleanupAuthority(rawInput.resolved, action)),
    waits: withoutWaitsBehindCni(input, waits).map((wait) => explainCloudController(input, wait)),
    findings: [
      ...(input.isPredicted === true ? [] : runPreflight(withKeptSettingsMerged(checked))),
      ...checkAgentCapabilities(input, actions),
      ...checkRefusedSettings(input, actions),
      ...checkDamagedStarts(input, actions),
      ...checkInvariants(input, actions),
    ],
  }
}
