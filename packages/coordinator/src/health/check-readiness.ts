import type { Condition, Time } from '@drover/protocol'
import { evaluateConditions } from '../core/health/evaluate.ts'
import type { MemberInput } from '../core/health/input.ts'
import { findObstacles, withoutExcuses } from '../core/health/readiness.ts'
import { isTrue } from '../core/health/verdict.ts'
import type { Context } from '../fleet/context.ts'
import { defineFeatureState, deleteKey } from '../fleet/state/feature-state.ts'
import { pendingPlansOf } from '../fleet/state/pending-plans.ts'
import { awaitedChecksOf, requestHealthChecks, runHealthChecks } from '../hosts/queries/request-reports.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { clusterHealthOf } from './cluster-health.ts'
import { readConditionInput } from './conditions/read-input.ts'
import { conditionEntriesOf, conditionView } from './conditions/responses.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now' | 'wallTime' | 'log' | 'hub' | 'hostWaitTimeoutMs'>

/** Rounds of checks without a pause would take much CPU from the pods that a command is waiting for. */
const RECHECK_MS = 3_000
const askedAtOf = defineFeatureState(() => new Map<string, Time>(), { onClusterDeleted: deleteKey })

const isServer = ({ role }: MemberInput): boolean => role === 'server'

const judge = async (context: Deps, row: ClusterRow) => {
  const health = clusterHealthOf(context, row, (await pendingPlansOf(context)).get(row.name) ?? null)
  const input = withoutExcuses(readConditionInput(context, row, health.view))
  const current = { ...health, ...evaluateConditions(input, health.history) }
  const entries = conditionEntriesOf(context, current, (verdict) => !isTrue(verdict))
  const { awaited, root } = findObstacles(entries, input)
  return {
    members: input.members,
    obstacle: root === undefined ? null : conditionView(root, current),
    lacking: new Set(awaited.flatMap(({ member }) => member ?? input.members.filter(isServer))),
  }
}

/**
 * Returns what keeps a cluster from being ready, or null. A command polls this, so only the hosts that lack
 * something check again.
 */
export const checkReadiness = async (context: Deps, readRow: () => ClusterRow): Promise<Condition | null> => {
  const isChecking = ({ id }: MemberInput): boolean => awaitedChecksOf(context.state).has(id)
  const { members, obstacle, lacking } = await judge(context, readRow())
  if (obstacle !== null) {
    const askedAt = askedAtOf(context.state)
    const { name } = readRow()
    if (Math.abs(context.now() - (askedAt.get(name) ?? 0)) < RECHECK_MS) return obstacle
    askedAt.set(name, context.now())
    requestHealthChecks(
      context,
      [...lacking].filter((member) => !isChecking(member)),
    )
    return obstacle
  }
  // A check may have passed before the run's last step, or between two changes of a component.
  await runHealthChecks(
    context,
    members.filter((member) => isServer(member) || isChecking(member)),
  )
  return (await judge(context, readRow())).obstacle
}
