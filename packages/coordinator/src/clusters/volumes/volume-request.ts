// What the plans of restores and moves have in common.
import { createMessage, DroverError, type Finding, type RequestParams } from '@drover/protocol'
import type { ClaimUse } from '@drover/protocol/inspections'
import { findCurrentServer } from '../../backups/volumes/inspect-claim.ts'
import { isRecoveringVolumes } from '../../backups/volumes/volume-copies.ts'
import type { VolumeBackup } from '../../backups/volumes/volume-state.ts'
import type { VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { finding } from '../../core/planner/finding.ts'
import { describeOwnerPod, findNamedVolume } from '../../core/planner/restore/claim-effects.ts'
import { approvedFoldersOf, parentFolderOf, storageFolderOf } from '../../core/volumes/policy.ts'
import type { Context } from '../../fleet/context.ts'
import { archOf, memberHostsOf, serverIdsIn } from '../../fleet/state/queries.ts'
import { findRestic } from '../../hosts/releases/restic-artifact.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { checkUnfinishedRun } from '../maintenance/plan-maintenance.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { planWhenIdle, storeAndPlanRequest } from '../requests/plan-request.ts'

export type Item = RequestParams<'restore-volumes'>['volumes'][number]

/**
 * Returns the entry of `volumeBackups.folders` that held the volume, if any. The volume is restored to that
 * folder, which may be on a different disk than k3s's data.
 */
export const approvedStorageOf = (
  { spec }: ClusterRow,
  { path = '' }: Pick<VolumeBackup, 'path'>,
): string | undefined => approvedFoldersOf(spec).find((folder) => folder === parentFolderOf(spec, path))

const obstacleOf = ({ claim }: VolumeStatus, use: ClaimUse | undefined): string | null => {
  if (claim?.volume?.local === null) return "it isn't a folder on one host now"
  const pod = claim?.barePod ?? null
  return pod === null
    ? describeOwnerPod(use ?? { ownerPod: null })
    : `its pod ${pod} has no controller that would create it again, so delete that first`
}

const DELETE_PATCH = '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'

/** Says what follows from giving a claim the volume of `item`. */
export const findInPlaceEffects = (
  cluster: string,
  chosen: VolumeStatus & { readonly item: Item },
  use: ClaimUse | undefined,
): readonly Finding[] => {
  const { name: claim, host, state, item } = chosen
  const reason = obstacleOf(chosen, use)
  const volume = chosen.claim?.volume?.name
  if (reason !== null)
    return [finding('fatal', createMessage('finding.volume-not-restorable', { cluster, claim, reason }))]
  const named = findNamedVolume(claim, use?.volumeNameManager ?? null, item.volume)
  if (volume === undefined || host === undefined || state === 'lost') return named
  const args = { claim, volume, host: host.name, patch: DELETE_PATCH }
  return [...named, finding('note', createMessage('finding.volume-retained', args))]
}

export const assertNotRecovering = ({ state, now }: Context, cluster: ClusterRow): void => {
  if (isRecoveringVolumes(state, cluster, now()))
    throw new DroverError(
      'volume.busy',
      'the coordinator is still fetching the volume backups from their copies',
    )
}

type VolumeRequest = Pick<RequestParams<'restore-volumes'>, 'volumes' | 'maxStopMinutes'> & {
  readonly findings: readonly Finding[]
  readonly by: string
}

/** Stores a request to restore or move volumes, and creates its plan. */
export const planVolumeRequest = async (
  context: Context,
  cluster: ClusterRow,
  { findings, by, ...params }: VolumeRequest,
): Promise<StoredPlan> => {
  const { volumes } = params
  const runners = [
    ...volumes.flatMap(({ host, from }) => [host, from?.host]),
    ...(volumes.some(({ load }) => load !== null) ? serverIdsIn(cluster.resolved.roles) : []),
  ]
  const restic: Record<string, string> = {}
  for (const host of memberHostsOf(context.state, cluster.resolved.roles).filter(({ id }) =>
    runners.includes(id),
  ))
    restic[archOf(host)] ??= await findRestic(context, archOf(host))
  const isolation = findCurrentServer(context, cluster) && ({ isolatesLoads: true } as const)
  return planWhenIdle(context, cluster, () =>
    storeAndPlanRequest(context, cluster, {
      kind: 'restore-volumes',
      params: {
        storage: storageFolderOf(cluster.spec),
        restic,
        ...params,
        ...isolation,
        endsWithSnapshot: true,
      },
      by,
      findings: [...findings, ...checkUnfinishedRun(context, cluster)],
    }),
  )
}
