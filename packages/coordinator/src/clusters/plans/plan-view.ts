import {
  EFFECT_HARMS,
  type HostId,
  compareNames,
  type Finding,
  type FindingResponseSchema,
  type Message,
  type Plan,
  type PlannedAction,
  type PlannedRecovery,
  type PlanResponse,
  type RequestParams,
  type Wait,
  type WaitResponse,
} from '@drover/protocol'
import type * as z from 'zod'
import { targetRolesOf } from '../../core/planner/cluster-state/role-changes.ts'
import type { PlanRow } from '../../store/plans.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isNoOpPlan } from './no-op-plan.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { describeClaimOutcomes } from '../../core/volumes/describe-outcomes.ts'
import { withNamesTakenOver } from '../recovery/take-over-names.ts'
import { describeStep } from '../../core/planner/step-of.ts'
import { describePlan } from '../../core/effects/outline.ts'

/** Converts a condition that a run is waiting for to its API response, replacing host IDs with names. */
export const waitView = (
  state: FleetState,
  wait: Omit<Wait, 'kind'>,
  since: number | null,
): WaitResponse => ({
  key: wait.key,
  reason: { ...wait.reason, args: { ...wait.reason.args } },
  on: wait.on.map((id) => hostNameOf(state, id)),
  endsWhen: { ...wait.endsWhen, args: { ...wait.endsWhen.args } },
  limitMs: wait.limit,
  atLimit: 'ask',
  since,
})

/** Converts a finding to its API response, replacing host IDs with names. */
export const findingView = (state: FleetState, finding: Finding): z.infer<typeof FindingResponseSchema> => ({
  level: finding.level,
  said: { ...finding.said, args: { ...finding.said.args } },
  on: finding.on.map((id) => hostNameOf(state, id)),
})

type Member = { readonly host: string; readonly role: 'server' | 'agent' }

const ROLE_ORDER = { server: 0, agent: 1 } as const

/** Sorts members for display: servers first, then by name, comparing numbers in names by value. */
export const serversFirst = (a: Member, b: Member): number =>
  ROLE_ORDER[a.role] - ROLE_ORDER[b.role] || compareNames(a.host, b.host)

/** Converts a stored plan to its API response. */
export const planView = (
  fleet: FleetState,
  row: PlanRow,
  options: { readonly content: Plan; readonly run: string | null; readonly now?: number },
): PlanResponse => {
  const { content, run, now = row.created_at } = options
  // A reinstalled host is shown under the name that the approval gives it.
  const recovery = row.approved_at === null ? content.recovery : undefined
  const { state } = withNamesTakenOver({ state: fleet }, row.cluster, recovery)
  return {
    id: row.id as PlanResponse['id'],
    hash: row.hash,
    cluster: row.cluster,
    createdAt: row.created_at,
    createdBy: row.created_by,
    approvedAt: row.approved_at,
    run,
    quiet: isNoOpPlan(state, content),
    ...effectsView(state, content),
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
    ...(content.recovery && { recovery: plannedRecoveryView(content.recovery, now) }),
  }
}

const effectsView = (state: FleetState, plan: Plan): Pick<PlanResponse, 'effects' | 'does'> => {
  if (plan.effects === undefined) return {}
  const nameOf = (id: HostId): string => hostNameOf(state, id)
  return {
    effects: plan.effects.map(({ host, ...effect }) => ({
      ...effect,
      harm: EFFECT_HARMS[effect.kind],
      ...(host && { host: nameOf(host) }),
    })),
    does: describePlan(plan, { cluster: plan.cluster, nameOf }),
  }
}

export const plannedRecoveryView = (recovery: RequestParams<'recover'>, now: number): PlannedRecovery => {
  const { hosts, claims, isListed } = recovery
  return { hosts, claims, isListed, text: describeClaimOutcomes(recovery, now) }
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
