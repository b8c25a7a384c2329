// Explains why a box has no cluster, or is behind its template.
import { isDeepStrictEqual } from 'node:util'
import { createMessage, formatMessage, type Message } from '@drover/protocol'
import { findClusterItem } from '../../clusters/auto-patch/release-rollouts.ts'
import { isDroppedByUser } from '../../core/rollouts/patch-rollout.ts'
import { isWaitingForTurn, type Rollout, type RolloutItem } from '../../core/rollouts/rollout.ts'
import { awaitsReturn } from '../../core/run/absence.ts'
import { awaitsPerson } from '../../core/run/activity.ts'
import { hasRunStopped } from '../../core/run/run.ts'
import type { Box } from '../../core/templates/assign-boxes.ts'
import type { Lag } from '../../core/templates/conditions.ts'
import type { TemplateRecord } from '../../core/templates/template.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { clusterOfHost, isHostOnline } from '../../fleet/state/queries.ts'
import { replacedInOf } from '../../fleet/state/replaced-hosts.ts'
import type { StoredSecret } from '../../store/cluster-secrets.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { openRolloutsOf } from '../../clusters/templates.ts'
import { targetFailuresOf } from '../rollouts/specs/target-failures.ts'
import { hostObstacleOf, newClusterRevisionOf } from './new-boxes.ts'
import { placeholderValuesOf } from './render-box.ts'

export type LagSources = {
  readonly state: FleetState
  readonly record: TemplateRecord
  /** The template's last rollout. Null if it was pruned, or has ended and left no box behind. */
  readonly rollout: Rollout | null
  readonly secrets: readonly StoredSecret[]
}

const lag = (kind: Lag['kind'], reason: Message | null): Lag | null => reason && { kind, reason }

const itemLagOf = ({ id, state }: Rollout, item: RolloutItem): Lag | null => {
  if (item.state === 'failed') return lag('noted', item.message)
  if (!isWaitingForTurn(item) && item.state !== 'starting') return null
  if (state === 'stopped' || state === 'paused')
    return lag(
      state === 'paused' ? 'deferred' : 'noted',
      createMessage('template.box.rollout-held', { id, state }),
    )
  return lag('progressing', item.message ?? createMessage('template.box.in-rollout', { id }))
}

/** Returns what keeps a box from a revision that is on its way. The newest rollout counts first. */
const targetLagOf = ({ state, record }: LagSources, cluster: string): Lag | null => {
  const failure = targetFailuresOf(state).get(cluster)
  if (failure !== undefined)
    return lag('blocked', createMessage('template.box.plan-error', { why: failure.message }))
  const turns = openRolloutsOf(state, record.current.name).flatMap((rollout) => {
    const item = findClusterItem(rollout, cluster)
    return (item && itemLagOf(rollout, item)) ?? []
  })
  return turns.at(-1) ?? raisedLagOf(state, record, cluster)
}

const raisedLagOf = (state: FleetState, record: TemplateRecord, cluster: string): Lag | null => {
  const target = state.targets.get(cluster)?.current
  if (target?.isApplied !== false) return null
  const { revision, rollout } = target
  if (rollout !== null) return lag('progressing', createMessage('template.box.in-rollout', { id: rollout }))
  const isComing =
    record.proven?.revision === revision || state.rollouts.get(record.rollout)?.state === 'running'
  return isComing ? lag('progressing', createMessage('template.box.catching-up', { revision })) : null
}

const creationLagOf = ({ state, record }: LagSources): Lag | null =>
  newClusterRevisionOf(state, record) === null
    ? lag('deferred', createMessage('template.box.no-revision', { id: record.rollout }))
    : lag('progressing', createMessage('template.box.creating'))

/** A replaced box that connects runs its shop a second time. */
const replacedLagOf = ({ state }: LagSources, box: Box): Lag | null => {
  const host = state.hosts.get(box.host.id)
  const cluster = host && replacedInOf(state, host)?.name
  if (host === undefined || cluster === undefined) return null
  const reason = createMessage('template.box.replaced', { cluster, host: host.name })
  return lag(isHostOnline(state, host) ? 'blocked' : 'noted', reason)
}

const waitingLagOf = (sources: LagSources, box: Box): Lag | null => {
  const { state } = sources
  const host = state.hosts.get(box.host.id)
  return (
    lag(box.host.isAdmitted ? 'blocked' : 'noted', box.obstacle) ??
    targetLagOf(sources, box.cluster ?? '') ??
    (host &&
      lag(
        isHostOnline(state, host) && host.facts !== null ? 'blocked' : 'progressing',
        hostObstacleOf(state, host),
      )) ??
    creationLagOf(sources)
  )
}

const runLagOf = ({ state }: LagSources, { name: cluster }: ClusterRow): Lag | null => {
  const run = state.specRuns.get(cluster)
  if (run === undefined || run.state.kind === 'done') return null
  return hasRunStopped(run) && !awaitsReturn(run)
    ? lag(awaitsPerson(run) ? 'noted' : 'deferred', createMessage('template.box.run-stopped', { cluster }))
    : lag('progressing', createMessage('template.box.changing', { run: run.id }))
}

/** A box on the proven revision has missed nothing that is known to work. */
const missedLagOf = ({ record, rollout }: LagSources, cluster: string, revision: number): Lag | null => {
  const item = rollout === null ? undefined : findClusterItem(rollout, cluster)
  const why = item?.message ? formatMessage(item.message) : "it wasn't part of it"
  const reason = createMessage('template.box.missed', { id: record.rollout, why })
  if (revision === record.proven?.revision) return lag('noted', reason)
  return lag(item !== undefined && isDroppedByUser(item) ? 'deferred' : 'blocked', reason)
}

/** Compares what a cluster was given with what applying the template would give it now. */
const differenceOf = (
  sources: LagSources,
  box: Box,
  { name, resolved: { template } }: ClusterRow,
): Lag | null => {
  const { current } = sources.record
  if (template === undefined) return null
  if (template.name !== current.name)
    return lag('deferred', createMessage('template.box.moves', { other: template.name }))
  if (template.revision !== current.revision) return missedLagOf(sources, name, template.revision)
  if (template.isEdited === true) return lag('deferred', createMessage('template.box.edited'))
  if (!isDeepStrictEqual({ ...template.values }, placeholderValuesOf(current, box.host)))
    return lag('deferred', createMessage('template.box.new-values'))
  const newer = sources.secrets.find(
    (secret) => secret.revision > (template.secrets[secret.name] ?? Infinity),
  )
  return newer === undefined
    ? null
    : lag('deferred', createMessage('template.box.new-secret', { secret: newer.name }))
}

/** Returns null for a box whose cluster is current. */
export const lagOf = (sources: LagSources, box: Box): Lag | null => {
  const cluster = clusterOfHost(sources.state, box.host.id)
  if (cluster === null) return replacedLagOf(sources, box) ?? waitingLagOf(sources, box)
  return (
    lag('deferred', box.obstacle) ??
    targetLagOf(sources, cluster.name) ??
    runLagOf(sources, cluster) ??
    differenceOf(sources, box, cluster)
  )
}
