import { apiTokenHandlers } from './routes/auth/access.ts'
import { agentUpdateHandlers } from './routes/agent-updates.ts'
import { coordinatorHandlers } from './routes/coordinator.ts'
import { archiveHandlers } from './routes/backups/archives.ts'
import { recoveryKeyHandlers } from './routes/backups/recovery-keys.ts'
import { artifactHandlers } from './routes/artifacts.ts'
import { auditHandlers } from './routes/auth/audit.ts'
import { backupHostHandlers } from './routes/backups/backup-hosts.ts'
import { clusterHandlers } from './routes/clusters.ts'
import { conditionHandlers } from './routes/conditions.ts'
import { backupHandlers } from './routes/backups/backups.ts'
import { backupTargetHandlers } from './routes/backups/backup-targets.ts'
import { drillHandlers } from './routes/backups/drills.ts'
import { namespaceHandlers } from './routes/backups/namespaces.ts'
import { etcdHandlers } from './routes/etcd.ts'
import { retentionHandlers } from './routes/backups/retention.ts'
import { backupStatusHandlers } from './routes/backups/backup-status.ts'
import { eventHandlers } from './routes/events.ts'
import { findingHandlers } from './routes/findings.ts'
import { planHandlers } from './routes/plans.ts'
import { hostLabelHandlers } from './routes/host-labels.ts'
import { hostHandlers } from './routes/hosts.ts'
import { kubeconfigHandlers } from './routes/auth/kubeconfigs.ts'
import { osUpdateHandlers } from './routes/os-updates.ts'
import { overviewHandlers } from './routes/overview.ts'
import { maintenanceHandlers } from './routes/maintenance.ts'
import { metricsHandlers } from './routes/metrics.ts'
import { notificationChannelHandlers } from './routes/notification-channels.ts'
import { recoveryHandlers } from './routes/recovery.ts'
import { relayHandlers } from './routes/relay.ts'
import { rolloutHandlers } from './routes/rollouts.ts'
import { runHandlers } from './routes/runs.ts'
import { secretHandlers } from './routes/secrets.ts'
import { webSessionHandlers } from './routes/auth/web-sessions.ts'
import { snapshotHandlers } from './routes/backups/snapshots.ts'
import { standbyHandlers } from './routes/standbys.ts'
import { templateHandlers } from './routes/templates.ts'
import { tokenHandlers } from './routes/auth/tokens.ts'
import { specHandlers } from './routes/specs.ts'
import { usageHandlers } from './routes/usage.ts'
import { whatIfHandlers } from './routes/what-if.ts'
import { workloadHandlers } from './routes/workloads.ts'
import type { Handlers } from './types.ts'
import { repositoryHandlers } from './routes/backups/repositories.ts'
import { volumeHandlers } from './routes/backups/volumes.ts'

/** The handler of every route in the route table. A missing handler is a compile error. */
export const HANDLERS: Handlers<string> = {
  ...coordinatorHandlers,
  ...standbyHandlers,
  ...hostHandlers,
  ...hostLabelHandlers,
  ...agentUpdateHandlers,
  ...clusterHandlers,
  ...maintenanceHandlers,
  ...kubeconfigHandlers,
  ...relayHandlers,
  ...osUpdateHandlers,
  ...secretHandlers,
  ...conditionHandlers,
  ...whatIfHandlers,
  ...workloadHandlers,
  ...planHandlers,
  ...rolloutHandlers,
  ...templateHandlers,
  ...runHandlers,
  ...tokenHandlers,
  ...apiTokenHandlers,
  ...artifactHandlers,
  ...snapshotHandlers,
  ...backupHandlers,
  ...retentionHandlers,
  ...backupStatusHandlers,
  ...archiveHandlers,
  ...recoveryKeyHandlers,
  ...backupHostHandlers,
  ...backupTargetHandlers,
  ...drillHandlers,
  ...namespaceHandlers,
  ...volumeHandlers,
  ...repositoryHandlers,
  ...etcdHandlers,
  ...findingHandlers,
  ...recoveryHandlers,
  ...eventHandlers,
  ...overviewHandlers,
  ...auditHandlers,
  ...metricsHandlers,
  ...notificationChannelHandlers,
  ...webSessionHandlers,
  ...usageHandlers,
  ...specHandlers,
}
