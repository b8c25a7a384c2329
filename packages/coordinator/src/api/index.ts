import { accessHandlers } from './routes/access.ts'
import { rootHandlers } from './routes/root.ts'
import { artifactHandlers } from './routes/artifacts.ts'
import { auditHandlers } from './routes/audit.ts'
import { certificateHandlers } from './routes/certificates.ts'
import { clusterHandlers } from './routes/clusters.ts'
import { backupHandlers } from './routes/backups.ts'
import { eventHandlers } from './routes/events.ts'
import { findingHandlers } from './routes/findings.ts'
import { scheduledJobHandlers } from './routes/scheduled-jobs.ts'
import { planHandlers } from './routes/plans.ts'
import { healthHandlers } from './routes/health.ts'
import { hostHandlers } from './routes/hosts.ts'
import { installerHandlers } from './routes/installer.ts'
import { apiLevelHandlers } from './routes/api-levels.ts'
import { overviewHandlers } from './routes/overview.ts'
import { metricsHandlers } from './routes/metrics.ts'
import { notificationChannelHandlers } from './routes/notification-channels.ts'
import { recoveryHandlers } from './routes/recovery.ts'
import { requestHandlers } from './routes/requests.ts'
import { runHandlers } from './routes/runs.ts'
import { webSessionHandlers } from './routes/web-sessions.ts'
import { snapshotHandlers } from './routes/snapshots.ts'
import { keySuccessionHandlers } from './routes/key-succession.ts'
import { taskHandlers } from './routes/tasks.ts'
import { tokenHandlers } from './routes/tokens.ts'
import { versionHandlers } from './routes/versions.ts'
import type { Handlers } from './types.ts'

/** The handler of every route in the route table. A missing handler is a compile error. */
export const HANDLERS: Handlers<string> = {
  ...rootHandlers,
  ...healthHandlers,
  ...hostHandlers,
  ...clusterHandlers,
  ...requestHandlers,
  ...planHandlers,
  ...runHandlers,
  ...tokenHandlers,
  ...accessHandlers,
  ...apiLevelHandlers,
  ...artifactHandlers,
  ...snapshotHandlers,
  ...backupHandlers,
  ...scheduledJobHandlers,
  ...certificateHandlers,
  ...versionHandlers,
  ...findingHandlers,
  ...taskHandlers,
  ...recoveryHandlers,
  ...eventHandlers,
  ...keySuccessionHandlers,
  ...installerHandlers,
  ...overviewHandlers,
  ...auditHandlers,
  ...metricsHandlers,
  ...notificationChannelHandlers,
  ...webSessionHandlers,
}
