import { verifyBackups } from '../backups/verify-backups.ts'
import { DELETE_BACKUPS_TASK, deleteQueuedBackups } from '../backups/deletion-queue.ts'
import { prunableBackups, PRUNE_BACKUPS_TASK, pruneBackups } from '../backups/prune-backups.ts'
import type { Task } from './task.ts'

const TEN_MINUTES_MS = 600_000

export const BACKUP_TASKS: readonly Task[] = [
  {
    name: 'check-backups',
    summary: 'Checks that each snapshot backup is there, and verifies its contents once a day',
    everyMs: TEN_MINUTES_MS,
    atStart: true,
    run: verifyBackups,
  },
  {
    name: PRUNE_BACKUPS_TASK,
    summary: 'Removes snapshot backups that newer ones have replaced',
    everyMs: TEN_MINUTES_MS,
    heldAfterRestore: true,
    isDue: (context, cluster) => prunableBackups(context, cluster).length > 0,
    perCluster: pruneBackups,
  },
  {
    name: DELETE_BACKUPS_TASK,
    summary: 'Removes the backups of snapshots that were deleted',
    everyMs: TEN_MINUTES_MS,
    atStart: true,
    heldAfterRestore: true,
    run: deleteQueuedBackups,
  },
]
