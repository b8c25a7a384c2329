import { isDeepStrictEqual } from 'node:util'
import { compareNames, createMessage, DroverError, formatMessage, type Message } from '@drover/protocol'
import type { TemplateBox, TemplateResponse, TemplateSummary } from '@drover/protocol/templates'
import { isFalse } from '../../core/health/verdict.ts'
import { isWaitingForTurn, type Rollout, type RolloutItem } from '../../core/rollouts/rollout.ts'
import { hasRunStopped } from '../../core/run/run.ts'
import type { Box } from '../../core/templates/assign-boxes.ts'
import type { TemplateRecord } from '../../core/templates/template.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { clusterOfHost, isOffline } from '../../fleet/state/queries.ts'
import { boxesOf } from '../../clusters/templates.ts'
import { type ClusterHealth, currentHealth } from '../../health/cluster-health.ts'
import { readClusterSecrets, sharedSecretOwner, type StoredSecret } from '../../store/cluster-secrets.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readRollout } from '../../store/rollouts.ts'
import { mapYielding } from '../../system/map-yielding.ts'
import { hostObstacleOf, newClusterRevisionOf } from './new-boxes.ts'
import { placeholderValuesOf } from './render-box.ts'
import { targetFailuresOf } from '../rollouts/specs/target-failures.ts'

type Sources = {
  readonly state: FleetState
  readonly record: TemplateRecord
  /** The template's last rollout, unless it was pruned. */
  readonly rollout: Rollout | null
  readonly items: ReadonlyMap<string, RolloutItem>
  readonly secrets: readonly StoredSecret[]
  readonly health: ReadonlyMap<string, TemplateBox['health']>
}

/**
 * Returns what a box (one of the template's hosts) is waiting for in the open rollout, or null if the rollout
 * has no more work for that box.
 */
const rolloutReasonOf = ({ rollout, items }: Sources, { cluster }: Box): Message | null => {
  const item = items.get(cluster ?? '')
  return rollout?.endedAt === null && item !== undefined ? itemReasonOf(rollout, item) : null
}

const itemReasonOf = ({ id, state }: Rollout, item: RolloutItem): Message | null => {
  if (item.state === 'failed') return item.message
  if (!isWaitingForTurn(item) && item.state !== 'starting') return null
  if (state === 'stopped' || state === 'paused')
    return createMessage('template.box.rollout-held', { id, state })
  return item.message ?? createMessage('template.box.in-rollout', { id })
}

const waitingReasonOf = (sources: Sources, box: Box): Message => {
  const { state, record } = sources
  const host = state.hosts.get(box.host.id)
  const failure = targetFailuresOf(state).get(box.cluster ?? '')
  const known = box.obstacle ?? rolloutReasonOf(sources, box) ?? (host && hostObstacleOf(state, host))
  if (known) return known
  if (newClusterRevisionOf(state, record) === null)
    return createMessage('template.box.no-revision', { id: record.rollout })
  return failure === undefined
    ? createMessage('template.box.creating')
    : createMessage('template.box.plan-error', { why: failure.message })
}

const runReasonOf = ({ state }: Sources, { name: cluster }: ClusterRow): Message | null => {
  const run = state.specRuns.get(cluster)
  if (run === undefined || run.state.kind === 'done') return null
  return hasRunStopped(run)
    ? createMessage('template.box.run-stopped', { cluster })
    : createMessage('template.box.changing', { run: run.id })
}

const missedReasonOf = (id: string, item: RolloutItem | undefined): Message =>
  createMessage('template.box.missed', {
    id,
    why: item?.message ? formatMessage(item.message) : "it wasn't part of it",
  })

/** Compares what a cluster was given with what applying the template would give it now. */
const differenceOf = (
  { record, items, secrets }: Sources,
  box: Box,
  { name: cluster, resolved: { template } }: ClusterRow,
): Message | null => {
  const { current, rollout } = record
  if (template?.revision !== current.revision) return missedReasonOf(rollout, items.get(cluster))
  if (template.isEdited === true) return createMessage('template.box.edited')
  if (!isDeepStrictEqual({ ...template.values }, placeholderValuesOf(current, box.host)))
    return createMessage('template.box.new-values')
  const newer = secrets.find(({ name, revision }) => revision > (template.secrets[name] ?? Infinity))
  return newer === undefined ? null : createMessage('template.box.new-secret', { secret: newer.name })
}

const behindReasonOf = (sources: Sources, box: Box, cluster: ClusterRow): Message | null =>
  box.obstacle ??
  rolloutReasonOf(sources, box) ??
  runReasonOf(sources, cluster) ??
  differenceOf(sources, box, cluster)

const boxViewOf = (sources: Sources, box: Box): TemplateBox => {
  const { state, health } = sources
  const { host, cluster: name } = box
  const cluster = clusterOfHost(state, host.id)
  if (cluster === null)
    return {
      host: host.name,
      cluster: name,
      state: 'waiting',
      revision: null,
      health: null,
      reason: waitingReasonOf(sources, box),
    }
  const reason = behindReasonOf(sources, box, cluster)
  return {
    host: host.name,
    cluster: name,
    state: reason === null ? 'current' : 'behind',
    revision: cluster.resolved.template?.revision ?? null,
    health: isOffline(state, host.id) ? 'offline' : (health.get(cluster.name) ?? 'checking'),
    reason,
  }
}

const boxHealthOf = ({ isHealthy, cluster }: ClusterHealth): TemplateBox['health'] => {
  if (isHealthy) return 'healthy'
  return Object.values(cluster).some(isFalse) ? 'unhealthy' : 'checking'
}

const countsOf = (boxes: readonly TemplateBox[]): TemplateSummary['counts'] => {
  const count = (word: string): number =>
    boxes.filter(({ state, health }) => state === word || health === word).length
  return {
    current: count('current'),
    behind: count('behind'),
    waiting: count('waiting'),
    unhealthy: count('unhealthy'),
    offline: count('offline'),
  }
}

/** Builds a template's response, or throws resource.unknown. */
export const templateView = async (context: Context, name: string): Promise<TemplateResponse> => {
  const { state, db } = context
  const record = state.templates.get(name)
  if (record === undefined) throw new DroverError('resource.unknown', `there is no template called ${name}`)
  const { current, approvedBy, approvedAt } = record
  const rollout = state.rollouts.get(record.rollout) ?? (await readRollout(db, record.rollout))
  const all = boxesOf(state, current)
  const health = await currentHealth(
    context,
    all.flatMap(({ host }) => host.cluster?.name ?? []),
  )
  const sources: Sources = {
    state,
    record,
    rollout,
    items: new Map(rollout?.items.map((item) => [item.name, item])),
    secrets: await readClusterSecrets(db, sharedSecretOwner(name)),
    health: new Map(health.map((one) => [one.row.name, boxHealthOf(one)])),
  }
  const boxes = await mapYielding(all, (box) => boxViewOf(sources, box))
  const { revision, select, version, text, files } = current
  return {
    name,
    revision,
    revisionForNewHosts: newClusterRevisionOf(state, record)?.revision ?? null,
    select,
    version,
    approvedBy,
    approvedAt,
    rollout: record.rollout,
    counts: countsOf(boxes),
    text,
    files,
    boxes: boxes.toSorted((a, b) => compareNames(a.cluster ?? a.host, b.cluster ?? b.host)),
  }
}

export const templateSummaryView = async (context: Context, name: string): Promise<TemplateSummary> => {
  const { text: _text, files: _files, boxes: _boxes, ...summary } = await templateView(context, name)
  return summary
}
