import { verifyBackups } from '../snapshots/verify-backups.ts'
import { CONVERT_BACKUPS_TASK, convertBackups } from '../snapshots/convert-backups.ts'
import { DELETE_BACKUPS_TASK, deleteQueuedBackups } from '../snapshots/deletion-queue.ts'
import { prunableBackups, PRUNE_BACKUPS_TASK, pruneBackups } from '../snapshots/prune-backups.ts'
import { PRUNE_TARGETS } from '../targets/prune-targets.ts'
import { isGraceSaveDue, saveGracePeriods } from '../retention/grace-periods.ts'
import type { Task } from '../../fleet/task.ts'

const TEN_MINUTES_MS = 600_000

export const BACKUP_TASKS: readonly Task[] = [
  {
    name: 'count-grace-periods',
    summary: 'Records how long the backups from before a change of the spec still stay',
    everyMs: 10_000,
    atStart: true,
    heldAfterRestore: true,
    isDue: isGraceSaveDue,
    perCluster: saveGracePeriods,
  },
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
    heldWhenSuperseded: true,
    isDue: (context, cluster) => prunableBackups(context, cluster).length > 0,
    perCluster: pruneBackups,
  },
  PRUNE_TARGETS,
  {
    name: DELETE_BACKUPS_TASK,
    summary: 'Removes the backups of snapshots that were deleted',
    everyMs: TEN_MINUTES_MS,
    atStart: true,
    heldAfterRestore: true,
    heldWhenSuperseded: true,
    run: deleteQueuedBackups,
  },
  {
    name: CONVERT_BACKUPS_TASK,
    summary: 'Converts the backups of older releases, and re-encrypts backups for a new recovery key',
    everyMs: TEN_MINUTES_MS,
    atStart: true,
    heldAfterRestore: true,
    heldWhenSuperseded: true,
    run: convertBackups,
  },
]
