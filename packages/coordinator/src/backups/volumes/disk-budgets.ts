// Counts what backups and prunes write to each disk. A machine counts as one disk.
import { statfs } from 'node:fs/promises'
import type { HostId } from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import { COORDINATOR_MACHINE } from '../../core/loss/cost-of-loss.ts'
import type { BudgetStamp } from '../../core/volumes/backup-record.ts'
import { isFullCopy } from '../../core/volumes/claim-schedule.ts'
import { type DiskWrite, spendBudgets } from '../../core/volumes/disk-budget.ts'
import { claimRuleOf, volumeSettingsOf } from '../../core/volumes/policy.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { MIB } from '../../system/free-space.ts'
import { hostCopyStateOf } from '../catalog/host-copy-state.ts'
import type { Repository } from './repository-files.ts'
import type { VolumeJob } from './run-step.ts'
import { copyLocationsOf } from './volume-copies.ts'
import { spentBudgetsOf, type VolumeBackup } from './volume-state.ts'

/** About what a backup's index, snapshot and record take, which restic doesn't count as added. */
const OVERHEAD_BYTES = 50_000

/** It isn't known which of a host's disks gets the writes, so the smallest stands for all. */
const diskOfHost = (state: FleetState, id: HostId): Omit<DiskWrite, 'bytes'> => {
  const sizes = state.hosts.get(id)?.inventory.sections.hardware?.disks.map(({ sizeMb }) => sizeMb) ?? []
  return {
    disk: hostCopyStateOf(state).localHosts.has(id) ? COORDINATOR_MACHINE : id,
    diskBytes: sizes.length === 0 ? 0 : Math.min(...sizes) * MIB,
  }
}

/** What enters a repository is written on the coordinator, and again on each host with a copy. */
const repositoryWritesOf = async (
  { context: { state }, cluster }: VolumeJob,
  { folder }: Repository,
  bytes: number,
): Promise<readonly DiskWrite[]> => {
  const { blocks, bsize } = await statfs(folder)
  const copies = copyLocationsOf(state, cluster).flatMap(({ host, isChosen }) =>
    host !== null && isChosen ? [{ ...diskOfHost(state, host), bytes }] : [],
  )
  return [{ disk: COORDINATOR_MACHINE, diskBytes: blocks * bsize, bytes }, ...copies]
}

const spend = ({ context }: VolumeJob, writes: readonly DiskWrite[], dailyGb?: number): BudgetStamp => {
  const spent = spentBudgetsOf(context.state)
  const stamp = spendBudgets(spent, writes, { now: context.now(), dailyBytes: dailyGb && dailyGb * 1e9 })
  for (const [disk, until] of Object.entries(stamp.spentUntil)) spent.set(disk, until)
  return stamp
}

const largestBudgetOf = (rules: readonly ({ readonly dailyBudgetGb?: number | undefined } | undefined)[]) => {
  const budgets = rules.flatMap((rule) => rule?.dailyBudgetGb ?? [])
  return budgets.length === 0 ? undefined : Math.max(...budgets)
}

/**
 * Counts the backups of a set that is about to be recorded, and returns their `budget`. A first full copy is
 * free.
 */
export const spendOnSet = async (
  job: VolumeJob,
  repository: Repository,
  backups: readonly (Omit<VolumeBackup, 'file'> & { readonly writtenBytes?: number | undefined })[],
): Promise<BudgetStamp> => {
  const { spec } = job.cluster
  const writes: DiskWrite[] = []
  for (const backup of backups) {
    const { claim, host, addedBytes, writtenBytes = 0 } = backup
    const isFree = isFullCopy(backup, repository.volumes.backups?.get(claimNameOf(claim))?.[0])
    writes.push(...(await repositoryWritesOf(job, repository, isFree ? 0 : addedBytes + OVERHEAD_BYTES)))
    if (writtenBytes > 0)
      writes.push({ ...diskOfHost(job.context.state, host), bytes: isFree ? 0 : writtenBytes })
  }
  const rules = backups.map(({ claim }) => ({
    ...volumeSettingsOf(spec)?.databases,
    ...claimRuleOf(spec, claim),
  }))
  return spend(job, writes, largestBudgetOf(rules))
}

/** A prune rewrites the data of all claims, so the largest budget in the spec applies. */
export const spendOnPrune = async (job: VolumeJob, repository: Repository, bytes: number): Promise<void> => {
  const { databases, claims = [] } = volumeSettingsOf(job.cluster.spec) ?? {}
  spend(job, await repositoryWritesOf(job, repository, bytes), largestBudgetOf([databases, ...claims]))
}

/** After a start, continues from what the newest records say, unless a wrong clock has dated them. */
export const loadSpentBudgets = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  { volumes }: Repository,
): void => {
  const spent = spentBudgetsOf(state)
  const newest = [...(volumes.backups?.values() ?? [])].flatMap((history) => history.slice(0, 1))
  for (const { budget } of newest.filter(({ at }) => at <= now()))
    for (const [disk, until] of Object.entries(budget?.spentUntil ?? {}))
      spent.set(disk, Math.max(until, spent.get(disk) ?? 0))
}
