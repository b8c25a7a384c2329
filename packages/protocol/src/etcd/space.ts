import { ETCD_QUOTA_MB } from '../k3s/etcd.ts'

/** The size of a member's database, how much of that is in use, and its quota. */
export type EtcdSizes = { readonly sizeMb: number; readonly usedMb: number; readonly quotaMb: number }

/** Defragmenting pauses a member, so it must free at least this much, and at least 5 % of the database. */
export const MIN_DEFRAG_GAIN_MB = 10
const MIN_GAIN_SHARE = 0.05
const DISARM_BELOW_SHARE = 0.9

/**
 * Defragmenting writes a copy of the data in use. The disk needs room for that copy, plus this reserve for
 * etcd's log.
 */
export const DEFRAG_DISK_RESERVE_MB = 100

/** A member at 90 % of its quota or more would soon raise the NOSPACE alarm again. */
export const hasRoomToDisarm = ({ sizeMb, quotaMb }: Omit<EtcdSizes, 'usedMb'>): boolean =>
  sizeMb < quotaMb * DISARM_BELOW_SHARE

/** True if defragmenting frees enough space to justify pausing the member, or lets a NOSPACE alarm be cleared. */
export const isWorthDefragmenting = ({ sizeMb, usedMb, quotaMb }: EtcdSizes): boolean =>
  sizeMb - usedMb >= Math.max(MIN_DEFRAG_GAIN_MB, sizeMb * MIN_GAIN_SHARE) ||
  (!hasRoomToDisarm({ sizeMb, quotaMb }) && hasRoomToDisarm({ sizeMb: usedMb, quotaMb }))

/** Reads the quota from a config file of k3s or of etcd. If the quota is missing or 0, etcd uses its default. */
export const parseEtcdQuotaMb = (config: string): number => {
  const bytes = Number([...config.matchAll(/\bquota-backend-bytes(?:=|: *"?)(\d+)/g)].at(-1)?.[1] ?? 0)
  return bytes === 0 ? ETCD_QUOTA_MB : Math.max(1, Math.round(bytes / 1_048_576))
}
