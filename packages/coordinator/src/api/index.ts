import { accessHandlers } from './access.ts'
import { rootHandlers } from './api.ts'
import { artifactHandlers } from './artifacts.ts'
import { auditHandlers } from './audit.ts'
import { certificateHandlers } from './certificates.ts'
import { clusterHandlers } from './clusters.ts'
import { backupHandlers } from './copies.ts'
import { eventHandlers } from './events.ts'
import { findingHandlers } from './findings.ts'
import { scheduledJobHandlers } from './firings.ts'
import { planHandlers } from './forecasts.ts'
import { healthHandlers } from './health.ts'
import { hostHandlers } from './hosts.ts'
import { installerHandlers } from './installer.ts'
import { apiLevelHandlers } from './levels.ts'
import { overviewHandlers } from './live.ts'
import { metricsHandlers } from './metrics.ts'
import { notificationChannelHandlers } from './receivers.ts'
import { recoveryHandlers } from './recovery.ts'
import { requestHandlers } from './requests.ts'
import { runHandlers } from './runs.ts'
import { webSessionHandlers } from './sessions.ts'
import { snapshotHandlers } from './snapshots.ts'
import { keySuccessionHandlers } from './succession.ts'
import { taskHandlers } from './tasks.ts'
import { tokenHandlers } from './tokens.ts'
import { versionHandlers } from './versions.ts'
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
