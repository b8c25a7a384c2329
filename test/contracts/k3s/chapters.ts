import { agent } from './facts/agent.ts'
import { authorities } from './facts/authorities.ts'
import { certificates } from './facts/certificates.ts'
import { config } from './facts/config.ts'
import { copy } from './facts/copy.ts'
import { drains } from './facts/drain.ts'
import { firstStart } from './facts/first-start.ts'
import { http } from './facts/http.ts'
import { kubectl } from './facts/kubectl.ts'
import { manifests } from './facts/manifests.ts'
import { noDefaultRoute } from './facts/no-default-route.ts'
import { refusals } from './facts/refusals.ts'
import { server } from './facts/server.ts'
import { stop } from './facts/stop.ts'
import { tokens } from './facts/tokens.ts'
import type { Chapter } from './site.ts'

/**
 * All k3s behaviour that Drover relies on. Order matters: each chapter uses the hosts as the previous one
 * left them.
 */
export const CHAPTERS: readonly Chapter[] = [
  server,
  config,
  http,
  kubectl,
  manifests,
  drains,
  agent,
  certificates,
  tokens,
  authorities,
  refusals,
  noDefaultRoute,
  firstStart,
  stop,
  copy,
]
