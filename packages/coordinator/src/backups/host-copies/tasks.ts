import { checkChallengeAnswers } from './challenges.ts'
import { createCopyReconciler } from './reconcile-copies.ts'
import { HOST_COPIES_TASK } from '../../fleet/state/host-copies.ts'
import type { Task } from '../../fleet/task.ts'

export const createHostCopyTasks = (): readonly Task[] => [
  {
    name: HOST_COPIES_TASK,
    summary: "Stores the newest backups and the coordinator's release on other hosts",
    everyMs: 5_000,
    atStart: true,
    heldWhenSuperseded: true,
    run: createCopyReconciler(),
  },
  {
    name: 'check-host-copies',
    summary: "Compares the hosts' proofs that they have their copies with the coordinator's own files",
    everyMs: 10_000,
    run: checkChallengeAnswers,
  },
]
