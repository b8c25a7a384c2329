import type { ChangeDeps, Context } from '../context/context.ts'
import { createEarlyWarningTask } from './emit-early-warnings.ts'
import { createAuditHashSender } from '../sessions/audit-witnesses.ts'
import { createCoordinatorBackupTask } from './coordinator-backups.ts'
import type { WriteDatabaseBackup } from './database-backups.ts'
import { pruneHistory } from './prune-history.ts'
import { checkNetworkUntilAborted, isNetworkCheckDue } from './network-checks.ts'
import { overviewFeedOf } from '../overview/feed.ts'
import { DRILL_TASK } from '../drills/drill-task.ts'
import { AUTOMATIC_DEFRAG_TASK, DEFRAG_TASK } from '../etcd/tasks.ts'
import { KUBECONFIG_TASK } from '../kubeconfigs/remove-bindings.ts'
import { expireOrders } from '../orders/expire-orders.ts'
import { sendDueAlerts } from '../notify/send-alerts.ts'
import { flushHostReportsTask } from '../context/host-reports.ts'
import { createHostCopyTasks } from './host-copies.ts'
import { createAgentUpdateTasks } from './agent-updates.ts'
import { createUploadTask } from '../targets/upload-backups.ts'
import { createFetchTask } from '../backups/fetch-backups.ts'
import { BACKUP_TASKS } from './snapshot-backups.ts'
import { AUTO_APPROVING_TASKS } from './policies.ts'
import { TAKEOVER_TASKS } from '../takeover/tasks.ts'
import { ROLLOUT_TASK } from '../rollouts/advance-rollouts.ts'
import type { Task } from './task.ts'

type Deps = ChangeDeps &
  Pick<
    Context,
    'keys' | 'dataDir' | 'questions' | 'backups' | 'uploads' | 'freeBytes' | 'log' | 'wallTime' | 'hub'
  >

const [SECOND_MS, MINUTE_MS, HOUR_MS] = [1_000, 60_000, 3_600_000]

export const createBackgroundTasks = (context: Deps, backup: WriteDatabaseBackup): readonly Task[] => [
  ...AUTO_APPROVING_TASKS,
  ...BACKUP_TASKS,
  createFetchTask(),
  ...TAKEOVER_TASKS,
  ...createHostCopyTasks(),
  ...createAgentUpdateTasks(),
  createUploadTask(),
  DRILL_TASK,
  AUTOMATIC_DEFRAG_TASK,
  DEFRAG_TASK,
  KUBECONFIG_TASK,
  ROLLOUT_TASK,
  {
    name: 'end-orders',
    summary: 'Abandons steps whose host was removed or lost, or whose deadline has passed',
    everyMs: 5 * SECOND_MS,
    atStart: true,
    run: expireOrders,
  },
  {
    name: 'flush-host-reports',
    summary: 'Writes the latest reports of hosts to the database',
    everyMs: 5 * SECOND_MS,
    run: flushHostReportsTask,
  },
  {
    name: 'evaluate-conditions',
    summary: 'Evaluates the health conditions, to record when they change',
    everyMs: 5 * SECOND_MS,
    // Refreshing the overview evaluates them, and leaves little to do for whoever reads it next.
    run: (deps) => overviewFeedOf(deps).current(),
  },
  {
    name: 'send-alerts',
    summary: 'Sends the alerts that are due',
    everyMs: 5 * SECOND_MS,
    run: sendDueAlerts,
  },
  {
    name: 'check-network',
    summary: 'Probes the paths between hosts: after a run, and hourly',
    everyMs: 10 * SECOND_MS,
    isDue: isNetworkCheckDue,
    perCluster: checkNetworkUntilAborted,
  },
  {
    name: 'share-audit-head',
    summary: 'Sends the head of the audit log to the hosts',
    everyMs: 10 * SECOND_MS,
    run: createAuditHashSender(context),
  },
  createCoordinatorBackupTask(backup),
  {
    name: 'warn-ahead',
    summary: 'Records an event for what will soon expire or fill up',
    everyMs: 5 * MINUTE_MS,
    run: createEarlyWarningTask(context),
  },
  {
    name: 'prune-history',
    summary: 'Removes old plans, runs and events from the database',
    everyMs: HOUR_MS,
    atStart: true,
    heldAfterRestore: true,
    run: pruneHistory,
  },
]
