import type { PlanResponse } from '@drover/protocol'
import { formatNameList } from '@drover/protocol/summary'
import type { ClusterVolumesResponse, VolumeRestore } from '@drover/protocol/volumes'
import { isYes } from '../input/confirm.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { fetchClusterRun, fetchPlan } from '../queries/resources.ts'
import { sanitizeLines } from '../sanitize-text.ts'
import { awaitClaimPods, readUnreadyWorkloads } from './await-claim-pods.ts'
import { type ApprovalOptions, executePlan } from './execute-plan.ts'
import { shouldFollow } from '../input/shared-options.ts'
import { watchFailure } from './lasting-failure.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

/**
 * Lists a cluster's volumes. If the coordinator was just recovered, waits until it has fetched the volume
 * backups.
 */
export const listWhenRecovered = (
  io: Io,
  name: string,
  query: { refresh?: 'true' } = {},
): Promise<ClusterVolumesResponse> => {
  const noteFailure = watchFailure(io, `See why with drover status ${name}. Then run this command again`)
  let nextQuery = query
  return waitFor(io, {
    what: 'the volume backups',
    intervalMs: 2000,
    poll: async () => {
      const response = await io.client().call('volume.list', { params: { name }, query: nextQuery })
      if (!response.recovering) return response
      nextQuery = {}
      noteFailure(response.fetchFailing && "the volume backups can't be fetched from their copies")
      const copies = formatNameList(response.copies.map((copy) => copy.name)) || 'their copies'
      return new Pending(`Fetching the volume backups from ${copies} …`)
    },
  })
}

/** A script may run `volume restore --lost` after a recovery, which has done that already. */
const reportEarlierRestore = async (io: Io, name: string): Promise<void> => {
  const run = await fetchClusterRun(io, await io.client().call('cluster.read', { params: { name } }))
  if (run)
    printResult(
      io,
      { plan: await fetchPlan(io, run.forecast), run },
      `No claim is lost since run ${run.id}.\n`,
    )
}

export const claimsBoundBy = ({ phases }: PlanResponse): readonly string[] =>
  phases
    .flatMap(({ lines }) => lines)
    .flatMap(({ kind, does }) => (kind === 'volume.bind' ? String(does.args['claim']) : []))

/** `hasPods` is false for claims that no pod is going to use, such as a new one beside the original. */
type RestoreOptions = ApprovalOptions & { readonly body: VolumeRestore; readonly hasPods?: boolean }

export const restoreVolumes = async (
  io: Io,
  name: string,
  { body, hasPods = (body.as ?? body.into) === undefined, ...options }: RestoreOptions,
): Promise<void> => {
  await listWhenRecovered(io, name)
  const unreadyBefore = await readUnreadyWorkloads(io, name)
  const plan = await io.client().call('volume.restore', { params: { name }, body })
  if (body.lost === true && plan.findings.length === 0 && plan.phases.length === 0)
    return reportEarlierRestore(io, name)
  await executePlan(io, plan, options)
  if (hasPods && shouldFollow(io, options))
    await awaitClaimPods(io, name, { claims: claimsBoundBy(plan), unreadyBefore })
}

const AFFECTS_VOLUMES: readonly string[] = ['finding.volume-backup-ages', 'finding.volumes-not-in-snapshot']

/**
 * After a run that was followed to its end, offers to restore the volumes that have lost their data. `--yes`
 * approves only the run, so with `--yes` the restore command is printed instead.
 */
export const offerVolumeRestore = async (
  io: Io,
  plan: PlanResponse,
  { yes, wait }: ApprovalOptions,
): Promise<void> => {
  const wasFollowed = shouldFollow(io, { wait })
  if (!wasFollowed || plan.recovery !== undefined) return
  if (!plan.findings.some(({ said }) => AFFECTS_VOLUMES.includes(said.code))) return
  const { volumes } = await listWhenRecovered(io, plan.cluster, { refresh: 'true' })
  const lost = volumes.filter(({ state, backups }) => state === 'lost' && backups.length > 0)
  if (lost.length === 0) return
  io.out(
    sanitizeLines([
      '',
      `These volumes have lost their data, and have backups: ${formatNameList(lost.map(({ name }) => name))}`,
    ]),
  )
  if (io.isTerminal && yes !== true && isYes(await io.ask('Plan their restore now? [y/N] ')))
    return restoreVolumes(io, plan.cluster, { body: { lost: true } })
  io.out(`To restore them: drover volume restore ${plan.cluster} --lost\n`)
}
