import { type BlockedCheck, blocked } from '../shared/step.ts'
import { MIB } from '../../core/disk-space.ts'
import type { HostReader } from '../../host/host.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'

/** At startup, k3s defragments etcd's file if it has at least this much free space inside. */
const DEFRAG_THRESHOLD_BYTES = 100 * MIB

/** The etcd quota that the next start will use, in bytes. 0 means that it isn't raised. */
const nextQuota = async (host: HostReader): Promise<number> =>
  Number(/\bquota-backend-bytes=(\d+)/.exec((await host.files.text(HOST_PATHS.dropIn)) ?? '')?.[1] ?? 0)

/**
 * Blocks a restart while etcd is full, because a k3s server exits if it can't write at startup. The restart
 * is allowed if this is the only full member and restarting gives it space, by defragmentation or a larger
 * quota.
 */
export const checkEtcdSpaceForRestart = async (host: HostReader): Promise<BlockedCheck | null> => {
  const status = await host.etcd.status()
  if (status === null || status.space.full.length === 0) return null
  const { used, disk, full } = status.space
  const isOnlyFullMember = full.every((id) => id === status.id)
  if (isOnlyFullMember && (disk - used >= DEFRAG_THRESHOLD_BYTES || (await nextQuota(host)) > disk))
    return null
  const mb = (bytes: number): string => String(Math.round(bytes / MIB))
  return blocked(
    'k3s.etcd-full',
    `etcd is full (${mb(used)} MB of data in a file of ${mb(disk)} MB), and k3s wouldn't come up again after a restart`,
  )
}
