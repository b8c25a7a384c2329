import { join } from 'node:path'
import {
  AGENT_CAPABILITY,
  DEFAULT_REPORTED_FACTS,
  encodeCapabilityLevel,
  type Inventory,
  TO_AGENT_SCHEMAS,
} from '@drover/protocol'
import { readAgentConfig } from '../../../packages/agent/src/config.ts'
import type { HostPollResult } from '../../../packages/agent/src/facts/read-facts.ts'
import type { LinkState, LinkTimeouts } from '../../../packages/agent/src/link/index.ts'
import { createPathProber } from '../../../packages/agent/src/resident/probing/path-prober.ts'
import { startAgentDaemon } from '../../../packages/agent/src/resident/run-resident.ts'
import { openAuditHashStore } from '../../../packages/agent/src/resident/state/audit-heads.ts'
import { openEnrolmentStore } from '../../../packages/agent/src/resident/state/link-store.ts'
import { openNodeKeys } from '../../../packages/agent/src/resident/state/node-keys.ts'
import { openTakeoverStore } from '../../../packages/agent/src/resident/state/takeover-store.ts'
import { loopbackHost } from '../resident/loopback-host.ts'
import { NO_HEALTH_CHECKS } from '../resident/no-health-checks.ts'
import { DEFAULT_HELLO_FACTS } from './identity.ts'

export type ResidentAgent = {
  readonly states: LinkState[]
  /** The URL of the open session, or null. */
  readonly connectedTo: () => string | null
  readonly stop: () => Promise<void>
}

/**
 * `isOld` makes it a Drover agent below the floor that stores no takeover, and `claimedEpoch` makes the host
 * lie.
 */
export type ResidentAgentOptions = {
  readonly times?: Partial<LinkTimeouts>
  readonly isOld?: boolean
  readonly claimedEpoch?: number
  readonly lan?: Readonly<Record<string, string>>
  /** What the host reports, instead of the defaults. */
  readonly host?: { bootId: string; reading: HostPollResult; inventory: Inventory }
}

const ignore = (): undefined => undefined
const NO_STEPS = {
  submit: async () => undefined,
  acknowledge: ignore,
  pending: () => [],
  open: () => 0,
  start: ignore,
  stop: ignore,
}
const NO_LOGS = {
  read: async () => ({ code: 0, stdout: '', stderr: '', timedOut: false }),
  list: async () => null,
  lines: async () => ({ end: 'complete', stderr: '' }) as const,
  tail: async () => null,
  keepsJournal: () => true,
}

/** Starts the real resident agent, without steps, on the `agent.json` and state files in a folder. */
export const startResidentAgent = async (
  folder: string,
  { times, isOld = false, claimedEpoch = 0, lan = {}, host }: ResidentAgentOptions = {},
): Promise<ResidentAgent> => {
  const { urls, pin, coordinator: key } = readAgentConfig(join(folder, 'agent.json'))
  const keys = openNodeKeys(join(folder, 'keys'))
  const store = openEnrolmentStore({
    record: join(folder, 'enrolment.json'),
    token: join(folder, 'join-token'),
    coordinator: key,
  })
  const takeover = openTakeoverStore(join(folder, 'coordinator.json'), { epoch: store.epoch, log: ignore })
  const takes = isOld
    ? [encodeCapabilityLevel(4)]
    : [...Object.keys(TO_AGENT_SCHEMAS), encodeCapabilityLevel(AGENT_CAPABILITY)]
  const states: LinkState[] = []
  const { stop } = await startAgentDaemon({
    link: {
      coordinator: { urls, pin, key, lanAddresses: () => lan },
      keys: { node: keys.node, sealPub: keys.seal.publicKey },
      store: isOld ? store : { ...store, takeover },
      times: { retry: () => 50, search: 100, ...times },
    },
    hello: async () => ({
      ...DEFAULT_HELLO_FACTS,
      bootId: host?.bootId ?? DEFAULT_HELLO_FACTS.bootId,
      takes,
      maxEpochSeen: Math.max(claimedEpoch, store.epoch()),
    }),
    queries: {
      usage: async () => null,
      inspect: async () => ({ report: null, error: 'there is no cluster' }),
      watch: { renew: () => undefined, onLink: () => undefined },
      logs: NO_LOGS,
      paths: createPathProber(loopbackHost()),
      heads: openAuditHashStore(join(folder, 'audit-heads.json'), ignore),
    },
    orders: () => NO_STEPS,
    facts: () => ({
      read: async () => host?.reading ?? { facts: DEFAULT_REPORTED_FACTS, cluster: null },
      stop: ignore,
    }),
    health: () => NO_HEALTH_CHECKS,
    collect: async () => ({ sections: host?.inventory ?? {}, failed: {} }),
    output: { onLink: (state) => states.push(state), log: ignore },
  })
  const connectedTo = (): string | null => {
    const last = states.at(-1)
    return last?.kind === 'open' ? last.url : null
  }
  return { states, connectedTo, stop }
}
