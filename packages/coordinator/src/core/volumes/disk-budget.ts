// Each disk has one daily budget for all that backups write to it: shadow copies, repositories and their copies.
// A write spends its share of a day, and the budget is free again once that time has passed.
import { DAY_MS, HOUR_MS, type Ms, type Time } from '@drover/protocol'
import type { BackupRecord, BudgetStamp } from './backup-record.ts'

/** An SD card of 32 GB bears about 10 TB of writes, which this spreads over five years. */
const MIN_DAILY_BYTES = 5e9
/** Flash bears writes in proportion to its size. */
const DAILY_SHARE_OF_DISK = 0.1
/** How far ahead any claim may spend the budget. */
const BURST_MS = 6 * HOUR_MS
/** How far ahead a claim may spend it that takes no more than an equal share. */
const FAIR_BURST_MS = 12 * HOUR_MS

/** For each disk, the time until which its budget is spent. */
export type SpentBudgets = ReadonlyMap<string, Time>

export type DiskWrite = { readonly disk: string; readonly diskBytes: number; readonly bytes: number }

/** Adds the writes of one backup or prune. `dailyBytes` is the spec's budget, if it has one. */
export const spendBudgets = (
  spent: SpentBudgets,
  writes: readonly DiskWrite[],
  { now, dailyBytes }: { readonly now: Time; readonly dailyBytes: number | undefined },
): BudgetStamp => {
  const costs = new Map<string, Ms>()
  for (const { disk, diskBytes, bytes } of writes) {
    const budget = dailyBytes ?? Math.max(MIN_DAILY_BYTES, DAILY_SHARE_OF_DISK * diskBytes)
    costs.set(disk, (costs.get(disk) ?? 0) + Math.ceil((DAY_MS * bytes) / budget))
  }
  const untilOf = (disk: string, costMs: Ms): Time =>
    Math.min(now + DAY_MS, Math.max(now, spent.get(disk) ?? 0) + costMs)
  return {
    costMs: Math.max(0, ...costs.values()),
    spentUntil: Object.fromEntries([...costs].map(([disk, costMs]) => [disk, untilOf(disk, costMs)])),
  }
}

/** `claims` is the number of claims that share the disks. */
export type BudgetTotals = { readonly spent: SpentBudgets; readonly claims: number }

/** Returns when the budgets allow the backup after a claim's newest, and the disk that it waits for. */
export const allowedTimeOf = (
  { at, budget }: BackupRecord,
  { spent, claims }: BudgetTotals,
): { readonly at: Time; readonly disk: string | null } => {
  const [disk = null] = Object.keys(budget?.spentUntil ?? {}).toSorted(
    (a, b) => (spent.get(b) ?? 0) - (spent.get(a) ?? 0),
  )
  const until = spent.get(disk ?? '') ?? 0
  const fairAt = at + claims * (budget?.costMs ?? 0)
  return { at: Math.min(until - BURST_MS, Math.max(until - FAIR_BURST_MS, fairAt)), disk }
}
