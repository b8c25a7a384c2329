import {
  type Plan,
  type PlanResponse,
  type PlannedAction,
  type Message,
  STEPS,
  type StepDefinition,
} from '@drover/protocol'
import { targetRolesOf } from '../../core/planner/cluster-state/role-changes.ts'
import type { PlanRow } from '../../store/plans.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isNoOpPlan } from '../../fleet/state/no-op-plan.ts'
import { serversFirst } from './servers-first.ts'
import { findingView, waitView } from './waits-and-findings.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'

/** Converts a stored plan to its API response. */
export const planView = (
  state: FleetState,
  row: PlanRow,
  options: { readonly content: Plan; readonly run: string | null },
): PlanResponse => {
  const { content, run } = options
  return {
    id: row.id as PlanResponse['id'],
    hash: row.hash,
    cluster: row.cluster,
    createdAt: row.created_at,
    createdBy: row.created_by,
    approvedAt: row.approved_at,
    run,
    quiet: isNoOpPlan(state, content),
    ...(content.diffs === undefined ? {} : { diffs: content.diffs }),
    roles: Object.entries(targetRolesOf(content.resolved))
      .map(([id, role]) => ({
        host: hostNameOf(state, id),
        role,
        ip: content.resolved.node[id as keyof typeof content.resolved.node]?.ip ?? '',
        iface: content.resolved.node[id as keyof typeof content.resolved.node]?.iface ?? '',
      }))
      .toSorted(serversFirst),
    why: content.resolved.why.map(copyMessage),
    runnersUp: content.runnersUp.map(copyMessage),
    phases: content.phases.map((phase) => ({
      lines: phase.lines.map((line) => planLineView(state, line)),
      waits: phase.waits.map((wait) => waitView(state, wait, null)),
    })),
    retries: content.ifItFails.retries,
    removesLearner: content.ifItFails.removesLearner === true,
    findings: content.findings.map((finding) => findingView(state, finding)),
  }
}

/** Returns the message that describes what a step with these params does. */
export const describeStep = (kind: string, params: unknown): Message => {
  const step = (STEPS as unknown as Record<string, StepDefinition<string, unknown, unknown> | undefined>)[
    kind
  ]
  return step === undefined ? { code: 'order.sent', args: { kind, host: '' } } : step.describe(params)
}

const copyMessage = (message: Message): { code: Message['code']; args: Record<string, string | number> } => ({
  code: message.code,
  args: { ...message.args },
})

const planLineView = (
  state: FleetState,
  line: PlannedAction,
): PlanResponse['phases'][number]['lines'][number] => ({
  kind: line.action.kind,
  host: hostNameOf(state, line.action.host),
  class: line.action.class,
  does: copyMessage(describeStep(line.action.kind, line.action.params)),
  why: copyMessage(line.action.why),
  touches: line.touches.map((touch) => ({ ...touch })),
  waits: line.waits.map((wait) => waitView(state, wait, null)),
  members: line.members,
  voters: line.voters,
  tolerates: line.tolerates,
})
