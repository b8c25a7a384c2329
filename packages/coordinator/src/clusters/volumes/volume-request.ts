// What the plans of restores and moves have in common.
import {
  createMessage,
  DroverError,
  type Finding,
  formatNameList,
  type RequestParams,
} from '@drover/protocol'
import type { ClaimUse } from '@drover/protocol/inspections'
import { claimNameOf } from '@drover/protocol/volumes'
import type { VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { finding } from '../../core/planner/finding.ts'
import { describeOwnerPod, findNamedVolume } from '../../core/planner/restore/claim-effects.ts'
import type { Context } from '../../fleet/context.ts'
import { outdatedClaimsOf } from '../../fleet/state/served-data.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { checkUnfinishedRuns } from '../maintenance/plan-maintenance.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { planWhenIdle, storeAndPlanRequest } from '../requests/plan-request.ts'
import { type Item, volumeParamsFor } from '../../backups/volumes/volume-items.ts'

const obstacleOf = ({ claim }: VolumeStatus, use: ClaimUse | undefined): string | null => {
  if (claim?.volume?.local === null && claim.volume.mount === undefined)
    return 'it is neither a folder on one host now, nor a CSI or NFS volume with a file system'
  const pod = claim?.barePod ?? null
  return pod === null
    ? describeOwnerPod(use ?? { ownerPod: null })
    : `its pod ${pod} has no controller that would create it again, so delete that first`
}

const DELETE_PATCH = '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'

const placeOf = ({ host }: VolumeStatus, { mount }: Item): string | undefined =>
  mount === undefined ? host?.name : 'its storage'

/** Says what follows from giving a claim the volume of `item`. */
export const findInPlaceEffects = (
  cluster: string,
  chosen: VolumeStatus & { readonly item: Item },
  use: ClaimUse | undefined,
): readonly Finding[] => {
  const { name: claim, loss, item } = chosen
  const host = placeOf(chosen, item)
  const reason = obstacleOf(chosen, use)
  const volume = chosen.claim?.volume?.name
  if (reason !== null)
    return [finding('fatal', createMessage('finding.volume-not-restorable', { cluster, claim, reason }))]
  const named = findNamedVolume(claim, use?.volumeNameManager ?? null, item.volume)
  if (volume === undefined || host === undefined || loss !== null) return named
  const args = { claim, volume, host, patch: DELETE_PATCH }
  return [...named, finding('note', createMessage('finding.volume-retained', args))]
}

export const stillFetchingError = (): DroverError =>
  new DroverError('volume.busy', 'the coordinator is still fetching the volume backups from their copies')

type VolumeRequest = Pick<RequestParams<'restore-volumes'>, 'volumes' | 'maxStopMinutes' | 'objects'> & {
  readonly findings: readonly Finding[]
  readonly by: string
}

/** Stores a request to restore or move volumes, and creates its plan. */
export const planVolumeRequest = async (
  context: Context,
  cluster: ClusterRow,
  { findings, by, ...params }: VolumeRequest,
): Promise<StoredPlan> => {
  const { volumes, objects } = params
  const outdated = outdatedClaimsOf(context.state, cluster).map(({ claim }) => claimNameOf(claim))
  const affected = volumes.map(({ claim }) => claimNameOf(claim)).filter((name) => outdated.includes(name))
  if (affected.length > 0)
    throw new DroverError(
      'resource.conflict',
      `a snapshot's restore has yet to give ${formatNameList(affected)} its present volume back: finish it with drover apply ${cluster.name}`,
    )
  const common = await volumeParamsFor(context, cluster, volumes)
  return planWhenIdle(context, cluster, () =>
    storeAndPlanRequest(context, cluster, {
      kind: 'restore-volumes',
      params: { ...common, ...params },
      by,
      findings: [
        ...findings,
        ...(volumes.length === 0 && objects === undefined
          ? []
          : checkUnfinishedRuns(context, cluster, 'restore-volumes')),
      ],
    }),
  )
}
