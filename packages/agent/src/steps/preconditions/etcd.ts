import { quorumOf } from '@drover/protocol'
import { parseEtcdQuotaMb } from '@drover/protocol/etcd'
import type { HostReader } from '../../host/host.ts'
import { blocked, type BlockedCheck } from '../shared/step.ts'
import { MIB } from '../../core/disk-space.ts'
import { readFullEtcd } from '../../host/read/datastore.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'

/** At startup, k3s defragments etcd's file if it has at least this much free space inside. */
const DEFRAG_THRESHOLD_BYTES = 100 * MIB

const nextQuotaMb = async ({ files }: Pick<HostReader, 'files'>): Promise<number> =>
  parseEtcdQuotaMb((await files.text(HOST_PATHS.dropIn)) ?? '')

/**
 * True if this member is full, and its next start will use a quota that gives it room. Nothing may block that
 * restart, because etcd accepts no writes until every full member runs with the larger quota.
 */
const isQuotaBeingRaised = async (host: Pick<HostReader, 'files' | 'etcd'>): Promise<boolean> => {
  const full = await readFullEtcd(host)
  return full !== null && (await nextQuotaMb(host)) > Math.max(full.sizeMb, full.quotaMb)
}

/**
 * Blocks a restart while etcd is full, because a k3s server exits if it can't write at startup. The restart
 * is allowed if this is the only full member and restarting gives it space, by defragmentation or a larger
 * quota.
 */
export const checkEtcdSpaceForRestart = async (host: HostReader): Promise<BlockedCheck | null> => {
  const status = await host.etcd.status()
  if (status === null || status.space.full.length === 0 || (await isQuotaBeingRaised(host))) return null
  const { used, disk, full } = status.space
  const isOnlyFullMember = full.every((id) => id === status.id)
  if (isOnlyFullMember && (disk - used >= DEFRAG_THRESHOLD_BYTES || (await nextQuotaMb(host)) * MIB > disk))
    return null
  const mb = (bytes: number): string => String(Math.round(bytes / MIB))
  return blocked(
    'k3s.etcd-full',
    `etcd is full (${mb(used)} MB of data in a file of ${mb(disk)} MB), and k3s wouldn't come up again after a restart`,
  )
}

/**
 * The quorum check is skipped below this many voters: every restart then loses quorum, and the plan has
 * already warned about that.
 */
const MIN_VOTERS = 3

/**
 * Blocks the restart of a server whose vote etcd needs for quorum. The coordinator checks this too, but the
 * step may run much later, as after a power cut, and another server may have failed since.
 */
export const checkQuorumForRestart = async (
  host: Pick<HostReader, 'etcd' | 'files'>,
): Promise<BlockedCheck | null> => {
  const { etcd } = host
  const [status, members] = await Promise.all([etcd.status(), etcd.members()])
  const voters = (members ?? []).filter(({ learner }) => !learner)
  // Allow the restart if etcd has no leader: it accepts no writes anyway, and the restart may fix that.
  if (status === null || status.leader === null || voters.length < MIN_VOTERS) return null
  const others = voters.filter(({ id }) => id !== status.id)
  const reachable = await Promise.all(others.map(({ peer }) => etcd.canReachPeer(peer)))
  const unreachable = others.filter((_, at) => reachable[at] === false).map(({ name }) => name)
  const left = others.length - unreachable.length
  const quorum = quorumOf(voters.length)
  return left >= quorum || (await isQuotaBeingRaised(host))
    ? null
    : blocked(
        'k3s.vote-needed',
        `its restart would leave ${String(left)} of ${String(voters.length)} etcd voters, and quorum needs ${String(quorum)} (unreachable: ${unreachable.join(', ')})`,
      )
}
