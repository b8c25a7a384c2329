import type { ClusterSpec, Time } from '@drover/protocol'
import { type EtcdDefrag, type EtcdSizes, isWorthDefragmenting } from '@drover/protocol/etcd'
import { isMaintenanceWindowOpen } from '../planner/upgrade/maintenance-window.ts'
import type { EtcdCluster } from './servers.ts'

export type AutomaticTrigger = Exclude<EtcdDefrag['trigger'], 'request'>

const MIN_UNUSED_MB = 100
/** With fewer members, the API pauses with the member. */
const MIN_REDUNDANT_MEMBERS = 3
/** Copying this much takes about a second. */
const SHORT_PAUSE_MB = 100

const isFragmented = ({ sizeMb, usedMb }: EtcdSizes): boolean =>
  sizeMb - usedMb >= Math.max(MIN_UNUSED_MB, sizeMb / 2)

const isNearQuota = (sizes: EtcdSizes): boolean =>
  sizes.sizeMb >= sizes.quotaMb * 0.8 &&
  sizes.sizeMb - sizes.usedMb >= sizes.quotaMb * 0.1 &&
  isWorthDefragmenting(sizes)

/** Returns why etcd should be defragmented now without a request, or null. */
export const automaticDefragTrigger = (
  { servers, isFull }: EtcdCluster,
  spec: Pick<ClusterSpec, 'etcd' | 'upgrade'>,
  now: Time,
): AutomaticTrigger | null => {
  if (spec.etcd?.defrag === false) return null
  if (isFull) return 'full'
  const sizes = servers.flatMap(({ sizeMb, usedMb, quotaMb }) =>
    sizeMb === null || usedMb === null ? [] : [{ sizeMb, usedMb, quotaMb }],
  )
  if (sizes.some(isNearQuota)) return 'near-quota'
  if (!sizes.some(isFragmented)) return null
  const mayPause =
    spec.upgrade?.window === undefined
      ? servers.length >= MIN_REDUNDANT_MEMBERS || sizes.every(({ usedMb }) => usedMb <= SHORT_PAUSE_MB)
      : isMaintenanceWindowOpen(spec, now)
  return mayPause ? 'fragmented' : null
}
