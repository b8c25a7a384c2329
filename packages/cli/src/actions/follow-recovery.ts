// The coordinator runs a recovery by itself. This only shows its progress, and how it has ended.
import type { ClusterRecovery, RunResponse } from '@drover/protocol'
import { affectedClaims, describeClaimResult, formatNameList } from '@drover/protocol/summary'
import type { ClaimOutcome } from '@drover/protocol/volumes'
import { CliError, nullIfNotFound, nullOnCliError } from '../cli-error.ts'
import { followRun } from '../follow/follow-run.ts'
import type { Io } from '../io.ts'
import { fetchPlan, fetchRun } from '../queries/resources.ts'
import { isRunActive } from '../render/runs/run.ts'
import { sanitizeLines } from '../sanitize-text.ts'
import { awaitClaimPods, awaitWorkloads } from './await-claim-pods.ts'
import { watchFailure } from './lasting-failure.ts'

export const readClusterRecovery = (io: Io, name: string): Promise<ClusterRecovery | null> =>
  io.client().call('cluster.recovery', { params: { name } }).catch(nullIfNotFound)

export const renderClaimResults = (claims: readonly ClaimOutcome[]): string => {
  const lines = affectedClaims(claims).flatMap((one) => [
    `  ${describeClaimResult(one)}`,
    ...(one.command === undefined ? [] : [`    next: ${one.command}`]),
  ])
  return lines.length === 0 ? '' : sanitizeLines(['', 'Volumes:', ...lines])
}

/** Another run may take over, as when a host gets a new address. */
const followRuns = async (io: Io, cluster: string, id: string): Promise<ClusterRecovery | null> => {
  const read = (): Promise<ClusterRecovery | null> => readClusterRecovery(io, cluster).catch(nullOnCliError)
  const noteFailure = watchFailure(
    io,
    `The recovery continues by itself once that is fixed: drover status ${cluster}`,
  )
  const isDone = async ({ state }: RunResponse): Promise<boolean> => {
    const recovery = state === 'waiting' ? await read() : null
    noteFailure(recovery?.failure)
    return recovery?.state === 'done'
  }
  try {
    const plan = await fetchPlan(io, (await fetchRun(io, id)).forecast)
    const run = await followRun(io, { id, plan, isEnough: isDone })
    if (isRunActive(run))
      io.out(`The recovery is done. Run ${id} goes on with other work: drover status ${cluster}\n`)
    return await readClusterRecovery(io, cluster)
  } catch (error) {
    const recovery = error instanceof CliError ? await read() : null
    if (recovery?.state === 'open' && recovery.run !== id) return followRuns(io, cluster, recovery.run)
    if (recovery !== null) io.out(renderClaimResults(recovery.claims))
    throw error
  }
}

/** Kubernetes takes about a minute to replace the pods of a deleted Node. */
const REPORT_AFTER_MS = 120_000

/** Throws unless every claim has got its outcome, and the cluster's workloads run. */
export const followRecovery = async (io: Io, cluster: string, run: string): Promise<void> => {
  const recovery = await followRuns(io, cluster, run)
  if (recovery === null) return
  io.out(renderClaimResults(recovery.claims))
  const { missing = [], restored = [] } = Object.groupBy(affectedClaims(recovery.claims), ({ result }) =>
    result === 'done' ? 'restored' : 'missing',
  )
  try {
    // A pod that also uses a missing volume would never be ready.
    if (missing.length > 0) throw missingVolumesError(cluster, missing)
    if (restored.length > 0) await awaitClaimPods(io, cluster, { claims: restored.map(({ claim }) => claim) })
  } catch (error) {
    // This only lists the workloads that are affected.
    await awaitWorkloads(io, cluster, { limitMs: REPORT_AFTER_MS }).catch(nullOnCliError)
    throw error
  }
  await awaitWorkloads(io, cluster)
}

const missingVolumesError = (cluster: string, missing: readonly ClaimOutcome[]): CliError => {
  const claims = formatNameList(missing.map(({ claim }) => claim))
  const command = missing[0]?.command
  return new CliError(3, `the recovery has left ${claims} without a volume`, {
    remedy: command === undefined ? `See drover get volumes ${cluster}` : `Next: ${command}`,
  })
}

/**
 * Follows a recovery that an earlier command has begun. If it has stopped, as after a power cut, it is tried
 * again.
 */
export const continueRecovery = async (io: Io, { cluster, run: id }: ClusterRecovery): Promise<void> => {
  const { state } = await fetchRun(io, id)
  if (state === 'asking') await io.client().call('run.retry', { params: { id }, query: {} })
  io.out(`Run ${id} is ${state === 'asking' ? 'tried again' : 'still going'}.\n`)
  await followRecovery(io, cluster, id)
}
