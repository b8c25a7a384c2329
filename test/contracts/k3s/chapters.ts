import { agent } from './facts/agent.ts'
import { caRotationChapter } from './facts/ca-rotation.ts'
import { certificateRotationChapter } from './facts/certificates.ts'
import { configChapter } from './facts/config.ts'
import { sqliteSnapshotChapter } from './facts/sqlite-snapshot.ts'
import { drainChapter } from './facts/drain.ts'
import { firstStartChapter } from './facts/first-start.ts'
import { httpChapter } from './facts/http.ts'
import { kubectlChapter } from './facts/kubectl.ts'
import { manifestsChapter } from './facts/manifests.ts'
import { noDefaultRouteChapter } from './facts/no-default-route.ts'
import { startupFailuresChapter } from './facts/startup-failures.ts'
import { server } from './facts/server.ts'
import { stopChapter } from './facts/stop.ts'
import { secureTokensChapter } from './facts/tokens.ts'
import type { K3sChapter } from './site.ts'

/**
 * Checks of all k3s behaviour that Drover relies on. Order matters: each group uses the hosts as the previous
 * group left them.
 */
export const K3S_CHAPTERS: readonly K3sChapter[] = [
  server,
  configChapter,
  httpChapter,
  kubectlChapter,
  manifestsChapter,
  drainChapter,
  agent,
  certificateRotationChapter,
  secureTokensChapter,
  caRotationChapter,
  startupFailuresChapter,
  noDefaultRouteChapter,
  firstStartChapter,
  stopChapter,
  sqliteSnapshotChapter,
]
