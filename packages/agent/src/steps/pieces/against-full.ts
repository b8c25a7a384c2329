import { type Blocked, blocked } from '../step.ts'
import { MIB } from '../../core/space.ts'
import type { HostReader } from '../../host/host.ts'
import { AT } from '../../host/read/k3s-marks.ts'

/** At startup, k3s defragments etcd's file if it has at least this much free space inside. */
const WORTHWHILE = 100 * MIB

/** The etcd quota that the next start will use, in bytes. 0 means that it isn't raised. */
const nextQuota = async (host: HostReader): Promise<number> =>
  Number(/\bquota-backend-bytes=(\d+)/.exec((await host.files.text(AT.dropIn)) ?? '')?.[1] ?? 0)

/**
 * Blocks a restart while etcd is full, because a server exits if it can't write at startup. The exception is
 * when only this member is full and the restart gives it space; other members would stay full until they are
 * restarted too.
 */
export const againstFull = async (host: HostReader): Promise<Blocked | null> => {
  const status = await host.etcd.status()
  if (status === null || status.space.full.length === 0) return null
  const { used, disk, full } = status.space
  const isAlone = full.every((id) => id === status.id)
  if (isAlone && (disk - used >= WORTHWHILE || (await nextQuota(host)) > disk)) return null
  const mb = (bytes: number): string => String(Math.round(bytes / MIB))
  return blocked(
    'k3s.etcd-full',
    `etcd is full (${mb(used)} MB of data in a file of ${mb(disk)} MB), and k3s wouldn't come up again after a restart`,
  )
}
