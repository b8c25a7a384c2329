import { k3sAgentChecks } from './facts/agent.ts'
import { caRotationChecks } from './facts/ca-rotation.ts'
import { certificateRotationChecks } from './facts/certificates.ts'
import { configFileChecks } from './facts/config.ts'
import { sqliteSnapshotChecks } from './facts/sqlite-snapshot.ts'
import { drainChecks } from './facts/drain.ts'
import { failedFirstStartChecks } from './facts/first-start.ts'
import { httpRouteChecks } from './facts/http.ts'
import { kubectlChecks } from './facts/kubectl.ts'
import { autoDeployManifestChecks } from './facts/manifests.ts'
import { noDefaultRouteChecks } from './facts/no-default-route.ts'
import { startupFailureChecks } from './facts/startup-failures.ts'
import { sqliteServerChecks } from './facts/server.ts'
import { stopAndRestartChecks } from './facts/stop.ts'
import { secureTokenChecks } from './facts/tokens.ts'
import type { K3sCheckGroup } from './site.ts'

/**
 * Checks of all k3s behaviour that Drover relies on. Order matters: each group uses the hosts as the previous
 * group left them.
 */
export const K3S_CHECK_GROUPS: readonly K3sCheckGroup[] = [
  sqliteServerChecks,
  configFileChecks,
  httpRouteChecks,
  kubectlChecks,
  autoDeployManifestChecks,
  drainChecks,
  k3sAgentChecks,
  certificateRotationChecks,
  secureTokenChecks,
  caRotationChecks,
  startupFailureChecks,
  noDefaultRouteChecks,
  failedFirstStartChecks,
  stopAndRestartChecks,
  sqliteSnapshotChecks,
]
