import { hostname } from 'node:os'
import { dirname, extname, join } from 'node:path'
import process from 'node:process'
import { DROVER, K3S } from '@drover/protocol'
import { equalBytes, keyFingerprint } from '@drover/protocol/node'
import { type AgentConfig, readConfig } from '../config.ts'
import { createReadCluster } from '../facts/read-cluster.ts'
import { createReadFacts } from '../facts/read-facts.ts'
import { watchingReaders } from '../facts/readers/index.ts'
import { followTool } from '../host/real/follow.ts'
import { hostProxies } from '../host/real/host-proxies.ts'
import { realLogSources } from '../host/real/log-sources.ts'
import { createRealHost } from '../host/real/real-host.ts'
import { showState } from '../resident/agent-state.ts'
import { auditHeadsAt } from '../resident/audit-heads.ts'
import { countBoot } from '../resident/boot-count.ts'
import { type FollowedCoordinator, openFollowed } from '../resident/followed-coordinator.ts'
import { createHelloFacts, displayName } from '../resident/hello-facts.ts'
import { openLinkStore, type ResidentStore } from '../resident/link-store.ts'
import { type NodeKeys, openNodeKeys } from '../resident/node-keys.ts'
import { createPathProber } from '../resident/paths/path-prober.ts'
import { probedHost } from '../resident/paths/probed-host.ts'
import { runResident } from '../resident/run-resident.ts'
import { stateOfLink } from '../resident/state-of-link.ts'
import { StateFileError } from '../resident/state-file-error.ts'
import { readFences } from '../runner/fences.ts'
import { readHead } from '../runner/journal-head.ts'
import { mendClaim } from '../runner/mend-claim.ts'
import { mendFences } from '../runner/mend-fences.ts'
import { openOrderBook } from '../runner/order-book.ts'
import { keepUp } from '../upkeep/index.ts'
import { createCollectByChild } from './collect-by-child.ts'
import { createOrders } from './orders.ts'
import { type AgentPaths, PATHS } from './paths.ts'

/**
 * Runs the resident agent until SIGTERM or SIGINT. Returns exit code 78 if a config or state file is invalid.
 */
export const run = async (version: string, paths: AgentPaths = PATHS): Promise<number> => {
  try {
    await serve({ version, paths, ...open(paths) })
    return 0
  } catch (error) {
    if (!(error instanceof StateFileError)) throw error
    showState(paths.note, { state: 'refused', message: error.message })
    log(error.message)
    return 78
  }
}

type Opened = {
  readonly config: AgentConfig
  readonly keys: NodeKeys
  readonly store: ResidentStore
  readonly followed: FollowedCoordinator
}

const open = (paths: AgentPaths): Opened => {
  const config = orNext(() => readConfig(paths.config), NEXT.config)
  const keys = orNext(() => openNodeKeys(`${paths.state}/keys`, log), NEXT.keys)
  if (equalBytes(keys.node.publicKey, config.coordinator.publicKey))
    throw new StateFileError(paths.config, "key: is this host's own key, not the coordinator's")
  const followed = openFollowed(`${paths.state}/succession.json`, {
    key: config.coordinator,
    pin: config.pin,
    epoch: () => store.epoch(),
    log,
  })
  const store = openLinkStore({
    record: `${paths.state}/enrolment.json`,
    token: `${paths.state}/join-token`,
    coordinator: followed.keys(),
    log,
  })
  return { config, keys, store, followed }
}

/** Recovery advice for files that the agent needs but can't recreate. */
const NEXT = {
  config:
    "If you can't fix it, run an install line again: an enrolled host keeps its place and doesn't use the line up.",
  keys: "It says who this host is: if you can't fix it, run a new install line with --re-enrol at its end.",
} as const

const orNext = <T>(read: () => T, next: string): T => {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof StateFileError)) throw error
    throw new StateFileError(error.file, `${error.reason}. ${next}`, error.missing)
  }
}

type Parts = Opened & { readonly version: string; readonly paths: AgentPaths }

const serve = async ({ version, paths, config, keys, store, followed }: Parts): Promise<void> => {
  const host = createRealHost()
  const who = {
    name: displayName(hostname()),
    hostKey: keyFingerprint(keys.node.publicKey),
    coordinatorKey: keyFingerprint(followed.known().key.publicKey),
  }
  const program = process.argv[1] ?? ''
  const children = join(dirname(program), `children${extname(program)}`)
  const journals = `${paths.state}/journal`
  const known = { book: openOrderBook(journals), coordinator: followed.keys(), log }
  await mendFences(host, { ...known, epoch: store.epoch() })
  await mendClaim(host, known)
  const cluster = createReadCluster({ url: 'https://127.0.0.1:6443', tls: `${K3S.data}/server/tls` })
  const resident = await runResident({
    link: {
      coordinator: {
        urls: config.urls,
        get pin() {
          return followed.known().pin
        },
        get key() {
          return followed.known().key
        },
        proxies: hostProxies,
        heard: followed.heard,
      },
      keys: { node: keys.node, sealPub: keys.seal.publicKey },
      store,
    },
    hello: createHelloFacts({
      version,
      bundle: program,
      policy: DROVER.policy,
      boot: countBoot({ count: `${paths.state}/boot.json`, marker: `${paths.note}.boot` }, log),
      journalHead: () => readHead(host),
      maxEpochSeen: async () => Math.max(store.epoch(), (await readFences(host)).epoch),
    }),
    asked: {
      logs: realLogSources(host),
      paths: createPathProber(probedHost(host)),
      heads: auditHeadsAt(`${paths.state}/audit-heads.json`, log),
    },
    orders: ({ onReport, serverNow }) =>
      createOrders({
        host,
        nodeKey: keys.node.publicKey,
        coordinator: followed.keys,
        journals,
        program: children,
        onReport,
        serverNow,
        log,
      }),
    facts: (isAtRest) => {
      const { readers, stop } = keepUp({ host, isAtRest, follow: followTool, log })
      return {
        read: createReadFacts({ host, cluster, readers: { ...readers, ...watchingReaders(Date.now) } }),
        stop,
      }
    },
    collect: createCollectByChild(children),
    onLink: (state) => {
      const shown = stateOfLink(state, hostProxies)
      if (shown === null) return
      showState(paths.note, shown, who)
      log(`${shown.state}: ${shown.message}`)
    },
    log,
  })
  await signalled()
  await resident.stop()
}

const log = (line: string): void => {
  process.stderr.write(`${line}\n`)
}

const signalled = (): Promise<void> =>
  new Promise((resolve) => {
    process.once('SIGTERM', () => resolve())
    process.once('SIGINT', () => resolve())
  })
