import { HOUR_MS, MINUTE_MS, SECOND_MS } from '@drover/protocol'
import { PREPARE_UPGRADES_TASK } from '../automation/preparation/prepare-upgrades.ts'
import type { ChangeDeps, Context } from '../fleet/context.ts'
import { createEarlyWarningTask } from '../health/emit-early-warnings.ts'
import { createAuditHashSender } from '../hosts/queries/audit-witnesses.ts'
import { createCoordinatorBackupTask } from '../backups/tasks/coordinator-backup-task.ts'
import type { WriteDatabaseBackup } from '../backups/archives/database-backups.ts'
import { pruneHistory } from '../clusters/prune-history.ts'
import { checkNetworkUntilAborted, isNetworkCheckDue } from '../hosts/queries/check-network.ts'
import { overviewFeedOf } from '../health/overview/feed.ts'
import { DRILL_TASK } from '../backups/drills/drill-task.ts'
import { COMPARE_TOKENS_TASK } from '../hosts/orders/secrets/shared-token.ts'
import { OLD_DATASTORES_TASK } from '../clusters/etcd/old-datastores.ts'
import { AUTOMATIC_DEFRAG_TASK, DEFRAG_TASK } from '../clusters/etcd/tasks.ts'
import { KUBECONFIG_TASK } from '../clusters/kubeconfigs/revoke.ts'
import { REINSTATE_TASK } from '../clusters/declare-off/reinstate-task.ts'
import { READ_WORKLOADS_TASK } from '../clusters/workloads/read-workloads.ts'
import { CHECK_RELEASES_TASK } from '../hosts/releases/check-releases.ts'
import { expireOrders } from '../hosts/orders/expire-orders.ts'
import { EXPLAIN_BOOTS_TASK } from '../health/host-loss/explain-boots.ts'
import { READ_OUTAGES_TASK } from '../health/host-loss/read-outages.ts'
import { SEND_ALERTS_TASK } from '../health/notify/send-alerts.ts'
import { SEND_HEARTBEATS_TASK } from '../health/notify/send-heartbeats.ts'
import { createWatchTask } from '../health/notify/watching-hosts.ts'
import { flushHostReportsTask } from '../fleet/host-reports.ts'
import { createHostCopyTasks } from '../backups/host-copies/reconcile-copies.ts'
import { createAgentUpdateTasks } from '../automation/rollouts/start-agent-update.ts'
import { createUploadTask } from '../backups/tasks/replicator.ts'
import { createFetchTask } from '../backups/snapshots/fetch-backups.ts'
import { BACKUP_TASKS } from '../backups/tasks/snapshot-tasks.ts'
import { AUTO_APPROVING_TASKS } from '../automation/policies/tasks.ts'
import { STOP_REPLACED_HOSTS_TASK } from '../automation/policies/stop-replaced-hosts.ts'
import { TAKEOVER_TASKS } from '../failover/takeover/tasks.ts'
import { ROLLOUT_TASK } from '../automation/rollouts/advance-rollouts.ts'
import { TEMPLATE_TASK } from '../automation/templates/reconcile-targets.ts'
import type { Task } from '../fleet/task.ts'
import { createVolumeTask } from '../backups/tasks/volume-task.ts'
import { updateMetrics } from '../health/metrics/metrics-text.ts'
import { SETTLED_HEALTH_TASK } from '../automation/rollouts/record-settled-health.ts'
import { EVALUATE_TEMPLATES_TASK } from '../automation/templates/evaluate-templates.ts'
import { PRUNE_RELEASES_TASK } from '../hosts/releases/share-releases.ts'

type Deps = ChangeDeps &
  Pick<
    Context,
    'keys' | 'dataDir' | 'pendingQueries' | 'backups' | 'uploads' | 'freeBytes' | 'log' | 'wallTime' | 'hub'
  >

const PRUNE_HISTORY_TASK: Task = {
  name: 'prune-history',
  summary: 'Removes old plans, runs and events from the database',
  everyMs: HOUR_MS,
  atStart: true,
  heldAfterRestore: true,
  run: pruneHistory,
}

export const createBackgroundTasks = (context: Deps, backup: WriteDatabaseBackup): readonly Task[] => [
  ...AUTO_APPROVING_TASKS,
  CHECK_RELEASES_TASK,
  PREPARE_UPGRADES_TASK,
  PRUNE_RELEASES_TASK,
  ...BACKUP_TASKS,
  createFetchTask(),
  ...TAKEOVER_TASKS,
  ...createHostCopyTasks(),
  ...createAgentUpdateTasks(),
  createUploadTask(),
  createVolumeTask(),
  DRILL_TASK,
  AUTOMATIC_DEFRAG_TASK,
  DEFRAG_TASK,
  OLD_DATASTORES_TASK,
  KUBECONFIG_TASK,
  COMPARE_TOKENS_TASK,
  REINSTATE_TASK,
  STOP_REPLACED_HOSTS_TASK,
  ROLLOUT_TASK,
  SETTLED_HEALTH_TASK,
  TEMPLATE_TASK,
  EVALUATE_TEMPLATES_TASK,
  READ_WORKLOADS_TASK,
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
    // Refreshing the overview evaluates the conditions, and also makes the next read of the overview cheap.
    run: async (deps) => {
      await overviewFeedOf(deps).current()
      await updateMetrics(deps)
    },
  },
  READ_OUTAGES_TASK,
  EXPLAIN_BOOTS_TASK,
  SEND_ALERTS_TASK,
  SEND_HEARTBEATS_TASK,
  createWatchTask(),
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
  PRUNE_HISTORY_TASK,
]
