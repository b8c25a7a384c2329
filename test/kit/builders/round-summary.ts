import { type HostId, type PlannerInput, formatMessage } from '@drover/protocol'
import { planRound } from '../../../packages/coordinator/src/core/planner/plan-round.ts'
import { hostNameOf } from '../../../packages/coordinator/src/core/planner/cluster-state/names.ts'

const targetSuffix = (input: PlannerInput, host: HostId, change: HostId | null): string =>
  change === null || change === host ? '' : ` for ${hostNameOf(input, change)}`

/** Runs the planner once and returns a line per planned step, such as `etcd.promote one for two`. */
export const plannedActions = (input: PlannerInput): readonly string[] =>
  planRound(input).actions.map(
    ({ kind, host, change }) => `${kind} ${hostNameOf(input, host)}${targetSuffix(input, host, change)}`,
  )

/**
 * Runs the planner once and returns a line for each thing that it waits for: the kind of wait and the hosts,
 * such as `node one`.
 */
export const plannedWaits = (input: PlannerInput): readonly string[] =>
  planRound(input).waits.map(
    ({ key, on }) => `${key.split('@')[0] ?? ''} ${on.map((id) => hostNameOf(input, id)).join()}`,
  )

/** Runs the planner once and returns the messages of its fatal errors, which block all steps. */
export const fatalFindings = (input: PlannerInput): readonly string[] =>
  planRound(input)
    .findings.filter(({ level }) => level === 'fatal')
    .map(({ said: message }) => formatMessage(message))
