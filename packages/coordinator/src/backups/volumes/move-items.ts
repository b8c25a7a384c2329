// What every move of volumes needs, whether a user has asked for it or a host leaves.
import { randomUUID } from 'node:crypto'
import { formatSize } from '@drover/protocol/summary'
import type { Claim } from '@drover/protocol/volumes'
import { LOCAL_VOLUMES_DIR } from '../../core/planner/cluster-state/local-volumes.ts'
import { roomForMove } from '../../core/volumes/moves.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import type { HostRow } from '../../store/hosts.ts'
import { approvedStorageOf, type Item } from './volume-items.ts'
import { requireRepository } from './back-up-set.ts'
import { folderOf } from './claim-source.ts'
import { repositoryOf } from './open-repository.ts'
import type { Repository } from './repository-files.ts'
import { measureVolume, readDiskSpace, requireRoom } from './require-room.ts'
import type { VolumeJob } from './run-step.ts'
import { queueWork, volumesOf } from './volume-state.ts'
import type { VolumeStatus } from './volume-status.ts'

export type Movable = VolumeStatus & { readonly claim: Claim; readonly host: HostRow }
export type Move = Movable & { readonly target: HostRow; readonly group: number }

/** The files pass through the coordinator's repository. Don't call this from the cluster's volume work. */
export const awaitRepository = async (job: VolumeJob): Promise<Repository> =>
  repositoryOf(job.context, job.cluster.uid) ??
  queueWork(volumesOf(job.context.state, job.cluster), 'other', () => requireRepository(job))

/**
 * Returns the bytes that a volume needs on its new host, and throws if they don't fit into the repository. An
 * approved folder counts as empty, because it may be on a disk that isn't reported.
 */
export const measureMove = async (job: VolumeJob, repository: Repository, move: Movable): Promise<number> => {
  const subject = { ...move, source: folderOf(job, move.claim), isMove: true }
  const [bytes] = await Promise.all([measureVolume(job, subject), requireRoom(job, repository, subject)])
  return subject.source.storage === LOCAL_VOLUMES_DIR ? (bytes ?? 0) : 0
}

/** Returns why these bytes don't fit on a host, or null. */
export const findLackOfRoom = async (
  { context }: VolumeJob,
  target: HostRow,
  bytes: number,
): Promise<string | null> => {
  const [disk] = bytes === 0 ? [] : await readDiskSpace(context, [target])
  return disk && bytes > roomForMove(disk)
    ? `the move needs ${formatSize(bytes)} on ${target.name}, which has room for ${formatSize(roomForMove(disk))}`
    : null
}

export const itemOfMove = (job: VolumeJob, { claim, host, target, group }: Move): Item => {
  const folder = folderOf(job, claim)
  const storage = approvedStorageOf(job.cluster.spec, folder.path)
  return {
    ...(storage === undefined ? {} : { storage }),
    claim: claim.template,
    from: { ...folder, host: host.id, volume: claim.volume?.name ?? '', group },
    volume: `pvc-${randomUUID()}`,
    host: target.id,
    node: nodeNameOfHost(job.cluster.resolved, target),
    replaces: true,
    load: null,
  }
}
