import { compareNames, DroverError } from '@drover/protocol'
import type { TemplateBox, TemplateResponse, TemplateSummary } from '@drover/protocol/templates'
import { readRunsSinceApplied } from '../../clusters/plans/read-goal.ts'
import { findPlan } from '../../store/plans.ts'
import { isFalse } from '../../core/health/verdict.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { clusterOfHost, isOffline } from '../../fleet/state/queries.ts'
import { type ClusterHealth, currentHealth } from '../../health/cluster-health.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { newClusterRevisionOf } from './new-boxes.ts'
import { type EvaluatedBox, evaluateTemplate } from './evaluate-templates.ts'
import { laggingBoxesOf } from '../../health/findings/templates.ts'
import { type Lag, templateConditionsOf } from '../../core/templates/conditions.ts'

const boxViewOf = async (
  context: Context,
  { box, lag }: EvaluatedBox,
  health: ReadonlyMap<string, TemplateBox['health']>,
): Promise<TemplateBox> => {
  const { state } = context
  const common = { host: box.host.name, cluster: box.cluster, reason: lag && lag.reason }
  const cluster = clusterOfHost(state, box.host.id)
  if (cluster === null)
    return { ...common, state: 'waiting', revision: null, applied: null, target: null, health: null }
  return {
    ...common,
    ...revisionsOf(state, cluster, lag),
    applied: await readAppliedRevision(context, cluster),
    state: lag === null ? 'current' : 'behind',
    health: isOffline(state, box.host.id) ? 'offline' : (health.get(cluster.name) ?? 'checking'),
  }
}

const readAppliedRevision = async ({ db, state }: Context, cluster: ClusterRow): Promise<number | null> => {
  const run = state.specRuns.get(cluster.name)
  if (run === undefined || run.state.kind === 'done') return cluster.resolved.template?.revision ?? null
  const applied = (await readRunsSinceApplied(db, cluster.name)).at(-1)
  return (await findPlan(db, applied?.planId ?? ''))?.resolved.template?.revision ?? null
}

/** A late box's next revision counts only while it is proven or being rolled out. */
const revisionsOf = (
  { targets }: FleetState,
  { name, resolved }: ClusterRow,
  lag: Lag | null,
): Pick<TemplateBox, 'revision' | 'target'> => {
  const revision = resolved.template?.revision ?? null
  const target = lag?.kind === 'noted' ? undefined : targets.get(name)?.current
  return { revision, target: target ? target.revision : revision }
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
  const { state } = context
  const record = state.templates.get(name)
  if (record === undefined) throw new DroverError('resource.unknown', `there is no template called ${name}`)
  const { current, approvedBy, approvedAt } = record
  const all = await evaluateTemplate(context, record)
  const evaluated = await currentHealth(
    context,
    all.flatMap(({ box }) => box.host.cluster?.name ?? []),
  )
  const health = new Map(evaluated.map((one) => [one.row.name, boxHealthOf(one)]))
  const boxes = await Array.fromAsync(all, (box) => boxViewOf(context, box, health))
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
    conditions: templateConditionsOf(name, laggingBoxesOf(state).get(name)?.boxes ?? []),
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
