import { compareNames } from '@drover/protocol'
import { boxesOf } from '../../clusters/templates.ts'
import type { Box } from '../../core/templates/assign-boxes.ts'
import type { Lag, LaggingBox } from '../../core/templates/conditions.ts'
import type { TemplateRecord } from '../../core/templates/template.ts'
import type { Context } from '../../fleet/context.ts'
import type { Task } from '../../fleet/task.ts'
import { laggingBoxesOf } from '../../health/findings/templates.ts'
import { readClusterSecrets, sharedSecretOwner } from '../../store/cluster-secrets.ts'
import { readRollout } from '../../store/rollouts.ts'
import { mapYielding } from '../../system/map-yielding.ts'
import { lagOf, type LagSources } from './box-lag.ts'

export type EvaluatedBox = { readonly box: Box; readonly lag: Lag | null }

const readSources = async ({ db, state }: Context, record: TemplateRecord): Promise<LagSources> => {
  const { name, revision } = record.current
  const hasMissed = [...state.clusters.values()].some(
    ({ resolved: { template } }) => template?.name === name && template.revision !== revision,
  )
  const rollout =
    state.rollouts.get(record.rollout) ?? (hasMissed ? await readRollout(db, record.rollout) : null)
  return { state, record, rollout, secrets: await readClusterSecrets(db, sharedSecretOwner(name)) }
}

/** Adds the time since the last evaluation to each box that still lags in the same way. */
const recordLags = ({ state, now }: Context, template: string, all: readonly EvaluatedBox[]): void => {
  const at = now()
  const before = laggingBoxesOf(state).get(template) ?? { at, boxes: [] }
  const known = new Map(before.boxes.map((box) => [box.host, box]))
  const elapsedFor = ({ id, cluster }: Box['host']): number => {
    const live = state.live.get(id)
    if (cluster === null) return at - before.at
    return live?.online === true ? at - Math.max(before.at, live.onlineAt) : 0
  }
  const boxes = all.flatMap(({ box: { host }, lag }): LaggingBox | [] => {
    if (lag === null) return []
    const last = known.get(host.name)
    const forMs = last?.kind === lag.kind ? last.forMs + elapsedFor(host) : 0
    return {
      ...lag,
      host: host.name,
      type: host.cluster === null ? 'ClustersCreated' : 'ClustersCurrent',
      forMs,
    }
  })
  laggingBoxesOf(state).set(template, { at, boxes: boxes.toSorted((a, b) => compareNames(a.host, b.host)) })
}

export const evaluateTemplate = async (
  context: Context,
  record: TemplateRecord,
): Promise<readonly EvaluatedBox[]> => {
  const sources = await readSources(context, record)
  const all = await mapYielding(boxesOf(context.state, record.current), (box) => ({
    box,
    lag: lagOf(sources, box),
  }))
  recordLags(context, record.current.name, all)
  return all
}

export const evaluateTemplates = async (context: Context): Promise<void> => {
  const { state } = context
  for (const name of laggingBoxesOf(state).keys())
    if (!state.templates.has(name)) laggingBoxesOf(state).delete(name)
  for (const record of state.templates.values()) await evaluateTemplate(context, record)
}

export const EVALUATE_TEMPLATES_TASK: Task = {
  name: 'evaluate-templates',
  summary: 'Finds the boxes that have no cluster, or are behind their template',
  everyMs: 30_000,
  run: evaluateTemplates,
}
