// A restore or a move is done when the application runs again.
import { formatNameList } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { CliError, nullOnCliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { sanitizeLines } from '../sanitize-text.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

const POLL_INTERVAL_MS = 2000
const PODS_TIMEOUT_MS = 600_000
/** Without a readiness probe, a pod that crashes on its data is ready for a moment. */
const STABLE_POLLS = 3
const FIND_CAUSE = 'To find the cause: kubectl get events -A --field-selector type=Warning'

type Awaited = {
  /** Null stands for all restored claims. */
  readonly claims: readonly string[] | null
  /** If given, the other workloads must be ready too, because they may be clients of the claims' pods. */
  readonly unreadyBefore?: readonly string[] | undefined
}

/** Returns undefined if the cluster doesn't report them. */
export const readUnreadyWorkloads = async (io: Io, name: string): Promise<readonly string[] | undefined> =>
  (await io.client().call('volume.pods', { params: { name } }).catch(nullOnCliError))?.unreadyWorkloads

type PodStates = {
  readonly unready: readonly string[]
  readonly groups: readonly { readonly claims: readonly string[]; readonly isUnused?: true | undefined }[]
}

/** Returns the coordinator's reason if it can't read the pods at the moment, as while k3s restarts. */
const readPods = (io: Io, name: string) =>
  io
    .client()
    .call('volume.pods', { params: { name } })
    .catch((error: unknown) => {
      if (error instanceof CliError && error.code === 'resource.conflict') return error
      throw error
    })

/** Returns what the pods still lack, or null if the cluster doesn't report it. */
const readPodStates = async (
  io: Io,
  name: string,
  { claims, unreadyBefore }: Awaited,
): Promise<PodStates | null> => {
  const report = await readPods(io, name)
  if (report instanceof CliError) return { unready: [report.message], groups: [] }
  const { groups, unreadyWorkloads = [] } = report
  const own = groups.filter((group) => claims?.some((claim) => group.claims.includes(claim)) ?? true)
  if (own.length === 0) return null
  const pods = own.flatMap(({ unready }) => unready ?? [])
  const others = unreadyWorkloads.filter((workload) => unreadyBefore?.includes(workload) === false)
  return {
    unready: pods.length > 0 ? pods : others.map((workload) => `${workload} isn't ready`),
    groups: own,
  }
}

const describeReady = ({ groups }: PodStates): readonly string[] => {
  const unused = groups.flatMap(({ claims, isUnused }) => (isUnused ? claims : []))
  const advice = `No pod uses ${formatNameList(unused)} yet. If the workloads were deleted, install them again: they will find their data.`
  return [
    ...(groups.some(({ isUnused }) => !isUnused) ? ['The pods of these volumes are ready.'] : []),
    ...(unused.length > 0 ? [advice] : []),
  ]
}

export const awaitClaimPods = (io: Io, cluster: string, awaited: Awaited): Promise<void> => {
  let readyPolls = 0
  let lacking = "the pods aren't ready"
  return waitFor(io, {
    what: 'the pods of the volumes',
    intervalMs: POLL_INTERVAL_MS,
    poll: async () => {
      const states = await readPodStates(io, cluster, awaited)
      if (states === null) return undefined
      readyPolls = states.unready.length === 0 ? readyPolls + 1 : 0
      if (readyPolls === STABLE_POLLS) return io.out(sanitizeLines(describeReady(states)))
      if (readyPolls > 0) return new Pending()
      lacking = formatNameList(states.unready)
      return new Pending(`Waiting: ${lacking} …`)
    },
    limitMs: PODS_TIMEOUT_MS,
    onTimeout: () =>
      new CliError(1, `the data is in place, but after 10 min ${lacking}`, {
        remedy: FIND_CAUSE,
      }),
  })
}

type AwaitedWorkloads = { readonly namespace?: string; readonly limitMs?: number }

/** Waits for the workloads of a cluster or a namespace. Throws with each one that doesn't run, and why. */
export const awaitWorkloads = (
  io: Io,
  name: string,
  { namespace, limitMs = PODS_TIMEOUT_MS }: AwaitedWorkloads = {},
): Promise<void> => {
  // Workloads that run at the first poll haven't just started.
  let readyPolls = STABLE_POLLS - 1
  let lacking = ''
  let lines: readonly string[] = []
  return waitFor<void>(io, {
    what: `the workloads of ${namespace ?? name}`,
    intervalMs: POLL_INTERVAL_MS,
    poll: async () => {
      const report = await readPods(io, name)
      if (report instanceof CliError || report.unreadyWorkloads === undefined) {
        lacking = report instanceof CliError ? report.message : 'no server reports the workloads'
        lines = []
        return new Pending(`Waiting: ${lacking} …`)
      }
      const stopped = report.unreadyWorkloads.filter(
        (one) => namespace === undefined || isInNamespace(one, namespace),
      )
      readyPolls = stopped.length === 0 ? readyPolls + 1 : 0
      if (stopped.length === 0) return readyPolls === STABLE_POLLS ? undefined : new Pending()
      const causes = new Map(report.problems?.map((one) => [one.name, one.problem]))
      lacking = `${formatNameList(stopped)} ${stopped.length === 1 ? "doesn't" : "don't"} run`
      lines = stopped.map((one) => `  ${one}: ${causes.get(one) ?? 'kubectl describe says why'}`)
      return new Pending(`Waiting up to ${formatDuration(limitMs)} for ${formatNameList(stopped)} …`)
    },
    limitMs,
    onTimeout: () => {
      if (lines.length > 0) io.out(sanitizeLines(['', "These workloads don't run:", ...lines]))
      return new CliError(1, `the steps are done, but after ${formatDuration(limitMs)} ${lacking}`, {
        remedy: FIND_CAUSE,
      })
    },
  })
}

/** A workload is named as in `Deployment shop/web`. */
export const isInNamespace = (workload: string, namespace: string): boolean =>
  workload.includes(` ${namespace}/`)
