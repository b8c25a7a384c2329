// The end of every recovery: the lost hosts' volumes are restored, and their pods become ready.
import { type PlanResponse, type RunResponse } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import type { Volume } from '@drover/protocol/volumes'
import { CliError, nullIfNotFound } from '../cli-error.ts'
import { followRun } from '../follow/follow-run.ts'
import type { Io } from '../io.ts'
import { overrideIo } from '../override-io.ts'
import { fetchPlan } from '../queries/resources.ts'
import { isRunActive } from '../render/runs/run.ts'
import { sanitizeLines } from '../sanitize-text.ts'
import { awaitClaimPods } from './await-claim-pods.ts'
import { type ApprovalOptions, executePlan } from './execute-plan.ts'
import { listWhenRecovered } from './restore-volumes.ts'

/** Follows the run that an interrupted command has left, if it is still going. Returns the last run. */
export const followLastRun = async (io: Io, cluster: string): Promise<RunResponse | undefined> => {
  const [run] = await io.client().call('run.list', { query: { cluster, limit: '1' } })
  if (run === undefined || !isRunActive(run)) return run
  io.out(`Run ${run.id} is still going.\n`)
  return followRun(io, run.id, await fetchPlan(io, run.forecast))
}

/** Also tries the last run again if it has stopped, as after a host's power cut. A paused one is left alone. */
export const finishLastRun = async (io: Io, cluster: string): Promise<RunResponse | undefined> => {
  const run = await followLastRun(io, cluster)
  if (run?.state !== 'asking') return run
  await io.client().call('run.retry', { params: { id: run.id }, query: {} })
  return followLastRun(io, cluster)
}

const describeLoss = ({ name, backups, defaultBackup }: Volume, now: number): string => {
  const backup = backups.find(({ id }) => id === defaultBackup) ?? backups[0]
  if (backup === undefined) return `  ${name} has no backup, so its data is lost.`
  const time = new Date(backup.at).toISOString().slice(0, 19).replace('T', ' ')
  const why = backup === backups[0] ? '' : ' It has shrunk since, so its newer backups are not used.'
  return `  ${name} loses the writes since ${time} UTC, ${formatDuration(Math.max(0, now - backup.at))} ago.${why}`
}

/** Says what a recovery does with the volumes of these hosts, before the user approves it. */
export const describeVolumeLosses = async (
  io: Io,
  cluster: string,
  hosts: readonly string[],
): Promise<string> => {
  const { volumes = [] } = (await listWhenRecovered(io, cluster).catch(nullIfNotFound)) ?? {}
  const lost = volumes.filter(
    ({ host, backups, state }) => state !== 'deleted' && hosts.includes(host ?? backups[0]?.host ?? ''),
  )
  const lines = lost.map((volume) => describeLoss(volume, io.now()))
  return lines.length === 0
    ? ''
    : sanitizeLines(['', 'Then the volumes are restored from their backups:', ...lines])
}

const remedyFor = (cluster: string): string =>
  `To restore the volumes: drover volume restore ${cluster} --lost`

/** Returns the claims that have backups, and whose hosts have left the cluster. */
const readLostClaims = async (io: Io, cluster: string): Promise<string[]> => {
  const { volumes = [], error = null } =
    (await listWhenRecovered(io, cluster, { refresh: 'true' }).catch(nullIfNotFound)) ?? {}
  const saved = volumes.filter(({ backups }) => backups.length > 0)
  if (error !== null && saved.length > 0)
    throw new CliError(1, `the claims of ${cluster} can't be read: ${error}`, { remedy: remedyFor(cluster) })
  return saved.filter(({ state, host }) => state === 'lost' && host === null).map(({ name }) => name)
}

/** Only an admin may restore volumes, but an operator may replace a host. */
const planRestore = (io: Io, name: string, claims: string[]): Promise<PlanResponse | null> =>
  io
    .client()
    .call('volume.restore', { params: { name }, body: { claims } })
    .catch((error: unknown) => {
      if (error instanceof CliError && error.code === 'auth.forbidden') return null
      throw error
    })

/**
 * Restores the volumes whose hosts have left the cluster. The user has approved that with the replacement,
 * and is asked again only about a warning. `awaitsEarlier` waits for the pods also if an earlier command has
 * restored the volumes.
 */
export const recoverVolumes = async (
  base: Io,
  cluster: string,
  { yes, awaitsEarlier }: ApprovalOptions & { readonly awaitsEarlier?: boolean },
): Promise<void> => {
  // The command's JSON result stays that of the replacement.
  const io = overrideIo(base, { json: undefined })
  const claims = await readLostClaims(io, cluster)
  if (claims.length === 0)
    return awaitsEarlier === true ? awaitClaimPods(io, cluster, { claims: null }) : undefined
  const plan = await planRestore(io, cluster, claims)
  if (plan === null) return io.out(`The rest needs an admin. ${remedyFor(cluster)}\n`)
  io.out('\n')
  await executePlan(io, plan, {
    yes: yes === true || plan.findings.every(({ level }) => level === 'note'),
    wait: true,
  })
  await awaitClaimPods(io, cluster, { claims })
}
