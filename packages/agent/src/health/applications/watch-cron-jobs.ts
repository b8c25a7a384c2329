import type { ApplicationProblem } from '@drover/protocol/health'
import {
  countRuns,
  type CronJob,
  explainFailure,
  type Runs,
  WatchedCronJobSchema,
} from '../../core/applications/cron-jobs.ts'
import { SETTLE_MS } from '../../core/applications/outages.ts'
import { areTasksStuck, type PodSummary } from '../../core/applications/pod-summary.ts'
import { identityOf, type Workload } from '../../core/applications/workloads.ts'
import type { K3sContext } from '../check.ts'
import { readItems } from './lists.ts'
import { readCause } from './read-cause.ts'
import type { Round } from './read-workload.ts'

/** A second reading confirms it, which makes about five minutes. */
const STUCK_MS = 240_000
const QUIET_INTERVAL_MS = 175_000

/** What is known since a CronJob's last success. Its problem stays until the next one. */
type History = {
  readonly workedAt: number
  readonly runs: Runs | undefined
  readonly problem?: ApplicationProblem
}

const areStuck = (pods: readonly PodSummary[] = []): boolean => areTasksStuck(pods, STUCK_MS, Date.now())

type Signs = {
  readonly stuck: readonly PodSummary[] | undefined
  readonly failure: string | undefined
  readonly earlier: ApplicationProblem | undefined
}

/** After a start of k3s, a run gets the whole time to come up. */
const describe = async (
  { api, now, upSince }: K3sContext,
  workload: Workload,
  { stuck, failure, earlier }: Signs,
): Promise<ApplicationProblem> => {
  const cause = stuck && (await readCause(api, workload, stuck)).evidence
  return {
    ...identityOf(workload),
    reason: 'CronJobFailing',
    since: earlier?.since ?? Date.now(),
    isLasting: earlier !== undefined && now - upSince >= SETTLE_MS,
    evidence: cause === undefined ? failure : `a run is stuck: ${cause}`,
  }
}

const follow = async (round: Round, job: CronJob, last: History | undefined): Promise<History> => {
  const { context, groups, read } = round
  const { ref, controller, workedAt } = job
  const { runs: earlierRuns, problem: earlier } = last?.workedAt === workedAt ? last : {}
  const runs = countRuns(earlierRuns, job)
  const stuck = job.activeJobs.map((name) => groups.get(`Job ${ref.namespace}/${name}`)).find(areStuck)
  const failure = explainFailure(job, runs, Date.now())
  const kept = earlier?.isLasting === true ? earlier : undefined
  const workload = (kept ?? stuck ?? failure) && (await read(context, ref, controller))
  if (!workload) return { workedAt, runs }
  return { workedAt, runs, problem: kept ?? (await describe(context, workload, { stuck, failure, earlier })) }
}

/** Watches for CronJobs whose runs fail, can't start, or don't end. */
export const createCronJobWatcher = () => {
  let histories = new Map<string, History>()
  let readAt = -Infinity
  const problems = () => [...histories.values()].flatMap(({ problem }) => problem ?? [])
  return async (round: Round, isRequested: boolean): Promise<readonly ApplicationProblem[]> => {
    const { api, now } = round.context
    const isQuiet = !isRequested && problems().length === 0 && !round.groups.values().some(areStuck)
    if (isQuiet && now - readAt < QUIET_INTERVAL_MS) return []
    const next = new Map<string, History>()
    for (const job of await readItems(api, '/apis/batch/v1/cronjobs', WatchedCronJobSchema)) {
      const { uid } = job.controller
      if (!job.isSuspended) next.set(uid, await follow(round, job, histories.get(uid)))
    }
    histories = next
    readAt = now
    return problems()
  }
}
