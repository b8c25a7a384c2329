import { checkCopies } from '../copies/check-copies.ts'
import { DELETE_TASK, deleteQueuedCopies } from '../copies/delete-copies.ts'
import { prunableCopies, PRUNE_TASK, pruneCopies } from '../copies/prune-copies.ts'
import type { Task } from './task.ts'

const TEN_MINUTES = 600_000

/** The tasks that work on the files of snapshot backups. */
export const BACKUP_TASKS: readonly Task[] = [
  {
    name: 'check-backups',
    summary: 'Checks that each snapshot backup is there, and reads it to its end once a day',
    everyMs: TEN_MINUTES,
    atStart: true,
    run: checkCopies,
  },
  {
    name: PRUNE_TASK,
    summary: 'Removes snapshot backups that newer ones have replaced',
    everyMs: TEN_MINUTES,
    heldAfterRestore: true,
    isDue: (context, cluster) => prunableCopies(context, cluster).length > 0,
    perCluster: pruneCopies,
  },
  {
    name: DELETE_TASK,
    summary: 'Removes the backups of snapshots that were deleted',
    everyMs: TEN_MINUTES,
    atStart: true,
    heldAfterRestore: true,
    run: deleteQueuedCopies,
  },
]
