import { isDeepStrictEqual } from 'node:util'
import { baselineOf, CONFIRM_FAULT_MS } from '../../core/rollouts/health-gate.ts'
import { mayBeSwitchedOff, SETTLING_MS } from '../../core/run/absence.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import { connectedSinceOf } from '../../fleet/state/absences.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import type { Task } from '../../fleet/task.ts'
import { type ClusterHealth, currentHealth } from '../../health/cluster-health.ts'
import { settledHealthOf } from '../../health/conditions/condition-memory.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { conditionFaultsOf } from './observe-health.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'

const hasSettled = ({ state, now }: Context, cluster: ClusterRow): boolean =>
  mayBeSwitchedOff(cluster) &&
  now() - (connectedSinceOf(state, cluster) ?? Infinity) >= SETTLING_MS &&
  mayGoAhead(state, cluster.name, 'needs-rest')

const lastSeenFaultsOf = defineFeatureState(() => new Map<string, readonly string[]>(), {
  onClusterDeleted: deleteKey,
})

/** A new fault counts once it is seen twice, so that those of a shutdown don't. */
const lastingFaultsOf = (context: Context, current: ClusterHealth): readonly string[] => {
  const { name, uid } = current.row
  const lastSeen = lastSeenFaultsOf(context.state)
  const before = lastSeen.get(name) ?? settledHealthOf(context.state).get(uid) ?? []
  const faults = baselineOf(conditionFaultsOf(context, current))
  lastSeen.set(name, faults)
  return faults.filter((key) => before.includes(key))
}

const recordSettledHealth = async (context: Context): Promise<void> => {
  const known = settledHealthOf(context.state)
  const names = [...context.state.clusters.values()]
    .filter((row) => hasSettled(context, row))
    .map(({ name }) => name)
  const changed = (await currentHealth(context, names))
    // A box that has just lost its power still looks connected, but its reports are late.
    .filter(({ hosts }) => hosts.every(({ member }) => member.reachable.status !== 'Unknown'))
    .map((current) => ({ uid: current.row.uid, value: lastingFaultsOf(context, current) }))
    .filter(({ uid, value }) => !isDeepStrictEqual(value, known.get(uid) ?? []))
  const settings = changed.map(({ uid, value }) => ({ key: `settled-health/${uid}`, value }) as const)
  await context.withLock(() => commit(context, { settings }))
  for (const { uid, value } of changed) known.set(uid, value)
}

export const SETTLED_HEALTH_TASK: Task = {
  name: 'record-settled-health',
  summary:
    'Records the health of boxes that have been on for a while, which rollouts compare with after a boot',
  everyMs: CONFIRM_FAULT_MS,
  run: recordSettledHealth,
}
