import { isDeepStrictEqual } from 'node:util'
import { DroverError, type Forecast, type HostId, say } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { approvedKey } from '../core/loop/allowed.ts'
import { forecast } from '../core/loop/forecast.ts'
import { needsApproval } from '../core/planner/requests.ts'
import { keptRun } from '../core/run/run.ts'
import { newClusterUid, newId } from '../new-id.ts'
import type { Changes } from '../store/changes.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { readNote } from '../store/forecast-notes.ts'
import { type ForecastRow, readRunOfForecast, stepsIn } from '../store/forecasts.ts'
import type { RequestRow } from '../store/requests.ts'
import type { RunRow } from '../store/runs.ts'
import { secretId } from '../store/secrets.ts'
import { isOutOfDate } from '../world/plan-base.ts'
import { forgetTrials } from '../world/trial.ts'
import { clusterOf, openRequests } from '../world/world.ts'
import { tokensToGenerate } from './check-plan-tokens.ts'
import { hostsOf, planInput, readContent } from './make-forecast.ts'
import { queuedOrders } from './queued-orders.ts'
import { newSecret } from './order-secret.ts'
import { withdrawn } from './requests.ts'

type Approval = {
  readonly row: ForecastRow
  readonly hash: string
  readonly by: string
  /** Called under the global lock; it throws to refuse the approval. */
  readonly check?: () => void
}

/**
 * Approves a plan and starts its run. Checks that the plan is still current, then commits the spec, the
 * resolved config and the run together.
 */
export const approve = (context: Context, about: Approval): Promise<RunRow> =>
  context.turn(async () => {
    const { row, by } = about
    if (row.hash !== about.hash) throw new DroverError('forecast.hash', "the hash doesn't match this plan")
    about.check?.()
    await refuseDecided(context, row.id)
    const content = readContent(row)
    refuseFatal(content)
    refuseOutOfDate(context, row)
    refuseTaken(context, content)
    refuseStale(context, content)
    const { run, replaced, changes } = await changesOf(context, { row, content, by })
    await commit(context, changes)
    if (replaced !== null)
      context.log.info({ run: replaced.id, cluster: run.cluster }, 'run replaced by a newer approval')
    forgetTrials(context.world.trials, run.cluster)
    context.wake(run.cluster)
    return run
  })

/** Discards a plan and withdraws the requests that it was made for. */
export const discard = (context: Context, row: ForecastRow, by: string): Promise<void> =>
  context.turn(async () => {
    await refuseDecided(context, row.id)
    const { requests } = readContent(row)
    const asked = openRequests(context.world, row.cluster).filter(({ id }) => requests.includes(id))
    const isApproved = context.world.runs.get(row.cluster)?.endedAt === null
    await commit(context, {
      discards: [{ id: row.id, by }],
      // An open run may be serving the same request.
      requests: isApproved ? [] : asked.map((request) => withdrawn(request, `${by} has discarded its plan`)),
    })
  })

type Approved = { readonly row: ForecastRow; readonly content: Forecast; readonly by: string }

/** Everything that an approval changes. `replaced` is the previously open run, if any. */
type Approving = { readonly run: RunRow; readonly replaced: RunRow | null; readonly changes: Changes }

const approvedCluster = ({ world, now }: Context, content: Forecast): ClusterRow => {
  const before = world.clusters.get(content.cluster)
  const { cluster: name, spec, settled } = content
  if (before === undefined)
    return { name, uid: newClusterUid(name), revision: 1, generation: 1, spec, settled, createdAt: now() }
  const keepsSpec = content.requests.length > 0 && isDeepStrictEqual(before.spec, spec)
  const revision = before.revision + (keepsSpec ? 0 : 1)
  return { ...before, revision, generation: before.generation + 1, spec, settled }
}

/** Withdraws the open requests that need approval and aren't part of this plan. */
const notCarriedOut = ({ world }: Context, content: Forecast): readonly RequestRow[] =>
  openRequests(world, content.cluster)
    .filter((request) => needsApproval(request) && !content.requests.includes(request.id))
    .map((request) => withdrawn(request, 'another plan has been approved'))

const changesOf = async (context: Context, about: Approved): Promise<Approving> => {
  const { row, content, by } = about
  const { cluster } = content
  const now = context.now()
  const run: RunRow = {
    id: newId('run'),
    cluster,
    forecast: row.id,
    state: { kind: 'running' },
    attempts: {},
    approvedBy: by,
    startedAt: now,
    endedAt: null,
    planned: stepsIn(content),
  }
  const open = context.world.runs.get(cluster)
  const replaced: RunRow | null =
    open === undefined || open.endedAt !== null
      ? null
      : keptRun({ ...open, state: { kind: 'superseded', by: run.id }, endedAt: now })
  const tokens = await tokensToGenerate(context, content)
  const secrets = tokens.map((name) => newSecret(context, secretId(cluster, name)))
  const changes: Changes = {
    approvals: [{ id: row.id, by, at: now }],
    secrets: await Promise.all(secrets),
    clusters: [approvedCluster(context, content)],
    runs: [...(replaced === null ? [] : [replaced]), run],
    orders: open === undefined ? [] : queuedOrders(context, open, run.id),
    requests: notCarriedOut(context, content),
    events: [{ at: now, cluster, run: run.id, said: say('run.started', { forecast: row.id, who: by }) }],
  }
  return { run, replaced, changes }
}

/**
 * A plan can be approved or discarded only once. This is read from the database under the lock, because the
 * caller's row may predate another approval.
 */
const refuseDecided = async ({ db }: Context, id: string): Promise<void> => {
  const run = await readRunOfForecast(db, id)
  if (run !== null)
    throw new DroverError('resource.conflict', `this plan has already been approved, as run ${run}`)
  const { discardedBy } = await readNote(db, id)
  if (discardedBy !== null)
    throw new DroverError('resource.conflict', `${discardedBy} has discarded this plan`)
}

const refuseFatal = (content: Forecast): void => {
  const fatal = content.findings.filter((finding) => finding.level === 'fatal').length
  if (fatal > 0)
    throw new DroverError(
      'forecast.fatal',
      `the plan has ${String(fatal)} ${fatal === 1 ? 'error' : 'errors'}`,
    )
}

/**
 * The compare step of a compare-and-swap. The commit that follows under the same lock increments the
 * generation.
 */
const refuseOutOfDate = ({ world }: Context, row: ForecastRow): void => {
  if (!isOutOfDate(world, row)) return
  const run = world.runs.get(row.cluster)
  throw new DroverError(
    'forecast.stale',
    run === undefined
      ? `cluster ${row.cluster} has changed since this plan was made`
      : `${run.approvedBy} has approved another plan for ${row.cluster} since this one was made (run ${run.id})`,
  )
}

const refuseTaken = (context: Context, content: Forecast): void => {
  for (const id of hostsOf(content)) {
    const other = clusterOf(context.world, id)
    if (other !== null && other.name !== content.cluster) {
      throw new DroverError(
        'forecast.stale',
        `${context.world.hosts.get(id)?.name ?? id} has been given to cluster ${other.name} in the meantime`,
      )
    }
    if (!context.world.hosts.has(id))
      throw new DroverError('forecast.stale', `host ${id} has been removed in the meantime`)
  }
}

/**
 * Plans again with the plan's own resolved config, and throws if the actions differ from those the user saw.
 */
const refuseStale = (context: Context, content: Forecast): void => {
  const requests = openRequests(context.world, content.cluster).filter((request) =>
    content.requests.includes(request.id),
  )
  const input = planInput(context, content.cluster, {
    spec: content.spec,
    settled: content.settled,
    hosts: 'all',
    requests,
  })
  if (requests.length < content.requests.length)
    throw new DroverError('forecast.stale', 'the request behind this plan is no longer open')
  // A lost host that has come back has no role, but this plan also cleans it up.
  const meant = [...hostsOf(content), ...(Object.keys(content.settled.lost ?? {}) as HostId[])]
  const members: Record<string, unknown> = {}
  for (const id of meant) if (input.view.hosts[id] !== undefined) members[id] = input.view.hosts[id]
  const again = forecast({ ...input, view: { ...input.view, hosts: members as typeof input.view.hosts } })
  if (keysOf(again) !== keysOf(content))
    throw new DroverError('forecast.stale', 'the hosts have changed since this plan was made')
}

const keysOf = (content: Forecast): string =>
  content.phases
    .flatMap((phase) => phase.lines.map((line) => approvedKey(line.action)))
    .toSorted()
    .join('\n')
