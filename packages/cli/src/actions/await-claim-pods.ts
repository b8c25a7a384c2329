// A restore or a move is done when the application runs again.
import { formatNameList } from '@drover/protocol'
import { CliError, nullOnCliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { sanitizeLines } from '../sanitize-text.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

const POLL_INTERVAL_MS = 2000
const PODS_TIMEOUT_MS = 600_000
/** Without a readiness probe, a pod that crashes on its data is ready for a moment. */
const STABLE_POLLS = 3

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
        remedy: 'To find the cause: kubectl get events -A --field-selector type=Warning',
      }),
  })
}

/** Kubernetes takes about a minute to replace the pods of a deleted Node. */
const WORKLOADS_TIMEOUT_MS = 120_000

/** Gives the cluster's workloads time to start, and then names each one that doesn't run, and why. */
export const reportStoppedWorkloads = (io: Io, name: string): Promise<void> => {
  let lines: readonly string[] = []
  return waitFor<void>(io, {
    what: `the workloads of ${name}`,
    intervalMs: POLL_INTERVAL_MS,
    poll: async () => {
      const report = await readPods(io, name)
      if (report instanceof CliError) return undefined
      const { unreadyWorkloads: stopped = [], problems = [] } = report
      if (stopped.length === 0) return undefined
      const causes = new Map(problems.map((one) => [one.name, one.problem]))
      lines = stopped.map((one) => `  ${one}: ${causes.get(one) ?? 'kubectl describe says why'}`)
      return new Pending(`Waiting up to 2 min for ${formatNameList(stopped)} …`)
    },
    limitMs: WORKLOADS_TIMEOUT_MS,
    onTimeout: () => {
      if (lines.length > 0) io.out(sanitizeLines(['', "These workloads don't run:", ...lines]))
    },
  })
}
