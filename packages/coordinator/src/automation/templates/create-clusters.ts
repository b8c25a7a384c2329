// The one thing that an approved template does by itself: it creates clusters on the hosts that people admit.
import { createMessage, DroverError, type Message } from '@drover/protocol'
import { approvePlan } from '../../clusters/plans/approve-plan.ts'
import { mayStillStart } from '../../core/rollouts/control.ts'
import type { Box } from '../../core/templates/assign-boxes.ts'
import {
  provesRevision,
  revisionForNewCluster,
  type TemplateRecord,
  type TemplateRevision,
} from '../../core/templates/template.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { clusterOfHost, isCloned, isHostOnline } from '../../fleet/state/queries.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'
import { boxesOf } from '../../clusters/templates.ts'
import { nextFailure } from '../../fleet/task-runner.ts'
import type { Task } from '../../fleet/task.ts'
import { findUnlistedBinaries, hasUnapprovedBinary } from '../../hosts/releases/find-artifacts.ts'
import type { HostRow } from '../../store/hosts.ts'
import { readRolloutHeader } from '../../store/rollouts.ts'
import { openSpecRollouts } from '../rollouts/specs/params.ts'
import { planErrorsOf, planSpecText } from '../rollouts/specs/plan-specs.ts'
import { renderBox } from './render-box.ts'
import { templateFailuresOf } from './creation-failures.ts'

/** Planning mostly waits for the host's report, so several start at once. */
const PARALLEL_STARTS = 10

export const newClusterRevisionOf = (
  { rollouts }: FleetState,
  record: TemplateRecord,
): TemplateRevision | null => revisionForNewCluster(record, rollouts.get(record.rollout))

/**
 * Returns why a template can't create a cluster on a host, or null. After a database restore, a host that
 * looks free may in fact run a cluster, so a host that has k3s is left to the operator.
 */
export const hostObstacleOf = (state: FleetState, host: HostRow): Message | null => {
  if (isCloned(host)) return createMessage('template.box.cloned', { host: host.name })
  if (host.facts === null || !isHostOnline(state, host)) return createMessage('template.box.offline')
  const { k3s, claim } = host.facts.value.facts
  return k3s === null && claim === null ? null : createMessage('template.box.has-k3s')
}

/** Returns the hosts and cluster names that open rollouts are going to use. */
const reservedByRollouts = (state: FleetState): ReadonlySet<string> =>
  new Set(
    openSpecRollouts(state).flatMap(({ items }) =>
      items
        .filter((item) => item.uid === null && mayStillStart(item))
        .flatMap(({ name, hosts }) => [name, ...hosts]),
    ),
  )

type Creation = { readonly revision: TemplateRevision; readonly box: Box; readonly cluster: string }

const dueCreationsOf = (state: FleetState, name: string): readonly Creation[] => {
  const record = state.templates.get(name)
  const revision = record === undefined ? null : newClusterRevisionOf(state, record)
  const admitted = [...state.hosts.values()].filter(
    ({ id, admittedBy }) => admittedBy !== undefined && clusterOfHost(state, id) === null,
  )
  if (revision === null || admitted.length === 0) return []
  const reserved = reservedByRollouts(state)
  return boxesOf(state, revision, admitted).flatMap((box) => {
    const host = state.hosts.get(box.host.id)
    const { cluster, obstacle } = box
    if (host === undefined || cluster === null || (obstacle ?? hostObstacleOf(state, host)) !== null)
      return []
    return reserved.has(cluster) || reserved.has(host.id) ? [] : { revision, box, cluster }
  })
}

/** Serializes the inputs of a cluster's plan. A failed creation is retried immediately if they change. */
const inputOf = ({ revision, box }: Creation): string =>
  JSON.stringify([revision.name, revision.revision, box.host.id, box.host.labels])

const UNAPPROVED_BINARY = 'no admin has approved its imported k3s binary: apply the template again'

/** Returns why the cluster can't be created, or null once its run has started. */
const createCluster = async (context: Context, creation: Creation): Promise<string | null> => {
  const { revision, box, cluster } = creation
  const { name } = revision
  const by = `template ${name}`
  const spec = renderBox(revision, { host: box.host, cluster, file: by })
  const planned = await planSpecText(context, spec, { by, upgrade: false, isDryRun: true })
  if (Array.isArray(planned)) return planned[0]?.text ?? ''
  const [error] = planErrorsOf(planned.plan)
  if (error !== undefined) return error.text
  if (await hasUnapprovedBinary(context, await findUnlistedBinaries(context, planned.plan)))
    return UNAPPROVED_BINARY
  const check = (): void => {
    const isStillDue = dueCreationsOf(context.state, name).some((one) => inputOf(one) === inputOf(creation))
    if (!isStillDue || isDbRestoreUnconfirmed(context.state))
      throw new DroverError('forecast.stale', 'the host or the template has changed during the planning')
  }
  const { row } = planned
  const run = await approvePlan(context, { row, hash: row.hash, by, origin: `template/${name}`, check })
  const host = box.host.name
  const said = createMessage('template.created', { name, cluster, host, revision: revision.revision })
  await context.emitEvent({ at: context.now(), cluster, host, run: run.id, said })
  return null
}

const tryCreation = async (context: Context, creation: Creation): Promise<void> => {
  const templateFailures = templateFailuresOf(context.state)
  const { id, name: host } = creation.box.host
  const why = await createCluster(context, creation).catch((error: unknown) => {
    if (!(error instanceof DroverError) || error.code === 'storage.full') throw error
    return error.message
  })
  if (why === null) return void templateFailures.delete(id)
  const before = templateFailures.get(id)
  const input = inputOf(creation)
  templateFailures.set(id, {
    ...nextFailure(before?.input === input ? before : undefined, why, context.now()),
    input,
  })
  if (before?.message === why) return
  const said = createMessage('template.blocked', { name: creation.revision.name, host, why })
  await context.emitEvent({ at: context.now(), host, said })
}

/**
 * Records on the template that its current revision was rolled out successfully, because the rollout's own
 * record may be pruned later.
 */
const recordProof = (context: Context, name: string): Promise<void> =>
  context.withLock(async () => {
    const record = context.state.templates.get(name)
    if (record === undefined || record.proven?.revision === record.current.revision) return
    const rollout =
      context.state.rollouts.get(record.rollout) ?? (await readRolloutHeader(context.db, record.rollout))
    // A rollout that has ended is judged by its state alone.
    if (rollout !== null && provesRevision(record, { items: [], ...rollout }))
      await commit(context, { templates: [{ name, record: { ...record, proven: record.current } }] })
  })

const isBackingOff = ({ state, now }: Context, creation: Creation): boolean => {
  const failure = templateFailuresOf(state).get(creation.box.host.id)
  return failure?.input === inputOf(creation) && now() < failure.retryAt
}

const createTemplateClusters = async (context: Context, signal: AbortSignal): Promise<void> => {
  const { templates, hosts } = context.state
  const templateFailures = templateFailuresOf(context.state)
  for (const id of templateFailures.keys())
    if (hosts.get(id)?.admittedBy === undefined) templateFailures.delete(id)
  for (const name of templates.keys()) {
    await recordProof(context, name)
    const due = dueCreationsOf(context.state, name).filter((one) => !isBackingOff(context, one))
    for (let at = 0; at < due.length && !signal.aborted; at += PARALLEL_STARTS)
      await Promise.all(due.slice(at, at + PARALLEL_STARTS).map((one) => tryCreation(context, one)))
  }
}

export const TEMPLATE_TASK: Task = {
  name: 'create-template-clusters',
  summary: 'Creates a cluster on each admitted host that a template selects',
  everyMs: 5_000,
  heldAfterRestore: true,
  run: createTemplateClusters,
}
