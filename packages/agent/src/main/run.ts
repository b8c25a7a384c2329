import { hostname } from 'node:os'
import { dirname, extname, join } from 'node:path'
import process from 'node:process'
import { DROVER_LAYOUT, K3S_LAYOUT, LOCAL_API_URL } from '@drover/protocol'
import { createTcpDialer, equalBytes, keyFingerprint, readLanAddresses } from '@drover/protocol/node'
import { type AgentConfig, readAgentConfig } from '../config.ts'
import { createKubeApiPoller } from '../facts/read-cluster.ts'
import { createHttpClient } from '../host/real/loopback.ts'
import { createHostFactsReader } from '../facts/read-facts.ts'
import { updateEtcdRecord } from '../facts/readers/etcd-record.ts'
import { createStatefulReaders } from '../facts/readers/index.ts'
import { createK3sDiagnosis } from '../health/diagnose-k3s.ts'
import { startHealthMonitor } from '../health/health-monitor.ts'
import { createProgramProbe, createRealProbes } from './real-probes.ts'
import type { HostWriter } from '../host/host.ts'
import type { LoopbackClient } from '../host/loopback.ts'
import { streamToolOutput } from '../host/real/exec.ts'
import { readHostProxies } from '../host/real/pinned-tls.ts'
import { createRealLogSources } from '../host/real/log-sources.ts'
import { createRealHost } from '../host/real/real-host.ts'
import { toAgentStatus, writeStatusFile } from '../resident/state/status-file.ts'
import { openAuditHashStore } from '../resident/state/audit-heads.ts'
import { countBoot } from '../resident/state/boot-count.ts'
import {
  type CoordinatorIdentityStore,
  openCoordinatorIdentity,
} from '../resident/state/coordinator-identity.ts'
import { createHelloFactsReader, sanitizeHostname } from '../resident/reporting/hello-facts.ts'
import { createUsageReader } from '../resident/reporting/usage-reader.ts'
import { type EnrolmentStore, openEnrolmentStore } from '../resident/state/link-store.ts'
import { openTakeoverStore } from '../resident/state/takeover-store.ts'
import { type NodeKeys, openNodeKeys } from '../resident/state/node-keys.ts'
import { createPathProber } from '../resident/probing/path-prober.ts'
import { createHostNetworkInfo } from '../resident/probing/host-network-info.ts'
import { type AgentDaemonOptions, startAgentDaemon } from '../resident/run-resident.ts'
import { StateFileError } from '../resident/state/state-file.ts'
import { readFences } from '../runner/fences.ts'
import { readJournalHead } from '../runner/journal-head.ts'
import { repairClaimFile, repairFencesFile } from '../runner/repair-state-files.ts'
import { openJournalStore } from '../runner/journal-store.ts'
import { startDriftRepairs } from '../drift-repair/index.ts'
import { PROBE_TIMEOUT_MS, startWorkloadFailover, type WorkloadFailover } from '../failover/index.ts'
import { startCoordinatorWatch } from '../resident/coordinator-watch.ts'
import { createAlertSender } from './spawn-alert.ts'
import { createClusterInspector } from './spawn-inspection.ts'
import { createInventoryCollector } from './spawn-inventory.ts'
import { createRelayLauncher } from './spawn-relay.ts'
import { createOrderService } from './create-orders.ts'
import { AGENT_PATHS, type AgentPaths } from './paths.ts'

/** Runs the resident agent until SIGTERM or SIGINT. Returns exit code 78 if a config or state file is invalid. */
export const runAgent = async (version: string, paths: AgentPaths = AGENT_PATHS): Promise<number> => {
  try {
    await serve({ version, paths, ...loadState(paths) })
    return 0
  } catch (error) {
    if (!(error instanceof StateFileError)) throw error
    writeStatusFile(paths.statusFile, { state: 'refused', message: error.message })
    log(error.message)
    return 78
  }
}

type LoadedState = {
  readonly config: AgentConfig
  readonly keys: NodeKeys
  readonly store: EnrolmentStore
  readonly identities: CoordinatorIdentityStore
}

const loadState = (paths: AgentPaths): LoadedState => {
  const config = withRecoveryHint(() => readAgentConfig(paths.config), RECOVERY_HINTS.config)
  const keys = withRecoveryHint(() => openNodeKeys(`${paths.state}/keys`, log), RECOVERY_HINTS.keys)
  if (equalBytes(keys.node.publicKey, config.coordinator.publicKey))
    throw new StateFileError(paths.config, "key: is this host's own key, not the coordinator's")
  const identities = openCoordinatorIdentity(`${paths.state}/succession.json`, {
    key: config.coordinator,
    pin: config.pin,
    epoch: () => store.epoch(),
    log,
  })
  const store = openEnrolmentStore({
    record: `${paths.state}/enrolment.json`,
    token: `${paths.state}/join-token`,
    coordinator: identities.keys(),
    log,
  })
  return { config, keys, store, identities }
}

/** Recovery advice for files that the agent needs but can't recreate. */
const RECOVERY_HINTS = {
  config:
    "If you can't fix it, run a join command again: an enrolled host keeps its identity and doesn't use up the token.",
  keys: "It holds this host's identity: if you can't fix it, run a new join command with --re-enrol at its end.",
} as const

const withRecoveryHint = <T>(read: () => T, hint: string): T => {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof StateFileError)) throw error
    throw new StateFileError(error.file, `${error.reason}. ${hint}`, error.missing)
  }
}

const createStatusWriter =
  (file: string, identity: Parameters<typeof writeStatusFile>[2]) =>
  (state: Parameters<typeof toAgentStatus>[0]): void => {
    const status = toAgentStatus(state, readHostProxies)
    if (status === null) return
    writeStatusFile(file, status, identity)
    log(`${status.state}: ${status.message}`)
  }

type ServeOptions = LoadedState & { readonly version: string; readonly paths: AgentPaths }

/**
 * Facts, health checks and failover share their connections, which outlast the pause between two readings.
 * k3s takes longer than `reread` to restart with new certificates.
 */
const HTTP_MS = { idle: 40_000, reread: 5_000 } as const

const serve = async ({ version, paths, config, keys, store, identities }: ServeOptions): Promise<void> => {
  const http = createHttpClient(HTTP_MS.idle, HTTP_MS.reread)
  const host = createRealHost(undefined, undefined, http)
  const identity = {
    name: sanitizeHostname(hostname()),
    hostKey: keyFingerprint(keys.node.publicKey),
    coordinatorKey: keyFingerprint(identities.current().key.publicKey),
  }
  const program = process.argv[1] ?? ''
  const children = join(dirname(program), `children${extname(program)}`)
  const journals = `${paths.state}/journal`
  const repairInput = { store: openJournalStore(journals), coordinator: identities.keys(), log }
  await repairFencesFile(host, { ...repairInput, epoch: store.epoch() })
  await repairClaimFile(host, repairInput)
  const takeover = openTakeoverStore(`${paths.state}/coordinator.json`, { epoch: store.epoch, log })
  const failover = startFailoverOn(host)
  const relay = createRelayLauncher(children)
  const resident = await startAgentDaemon({
    link: {
      coordinator: {
        urls: config.urls,
        get pin() {
          return identities.current().pin
        },
        get key() {
          return identities.current().key
        },
        proxies: readHostProxies,
        lanAddresses: readLanAddresses,
        applySuccession: identities.applySuccession,
      },
      keys: { node: keys.node, sealPub: keys.seal.publicKey },
      store: { ...store, takeover },
    },
    hello: createHelloFactsReader({
      version,
      bundle: program,
      policy: DROVER_LAYOUT.policy,
      boot: countBoot({ count: `${paths.state}/boot.json`, marker: `${paths.statusFile}.boot` }, log),
      journalHead: () => readJournalHead(host),
      maxEpochSeen: async () => Math.max(store.epoch(), (await readFences(host)).epoch),
    }),
    queries: {
      logs: createRealLogSources(host),
      paths: createPathProber(createHostNetworkInfo(host)),
      heads: openAuditHashStore(`${paths.state}/audit-heads.json`, log),
      usage: createUsageReader(host.files),
      inspect: createClusterInspector(host.units, children),
      openStream: (body) =>
        relay.open({ ...body, url: takeover.read().url ?? '', pin: identities.current().pin }),
      watch: startCoordinatorWatch({
        file: `${paths.state}/coordinator-watch.json`,
        send: createAlertSender(host.units, children),
        log,
      }),
    },
    orders: ({ onReport, serverNow }) =>
      createOrderService({
        host,
        nodeKey: keys.node.publicKey,
        coordinator: identities.keys,
        journals,
        program: children,
        onReport,
        serverNow,
        log,
      }),
    ...factSourcesOf(host, failover, http),
    collect: createInventoryCollector(host.units, children),
    output: { onLink: createStatusWriter(paths.statusFile, identity), log },
  })
  await waitForStopSignal()
  failover.stop()
  relay.stop()
  await resident.stop()
}

const startFailoverOn = (host: HostWriter): WorkloadFailover =>
  startWorkloadFailover({
    host,
    dial: createTcpDialer({ from: null, withinMs: PROBE_TIMEOUT_MS }),
    probeProgram: createProgramProbe(PROBE_TIMEOUT_MS),
    monotonic: () => performance.now(),
    log,
  })

const factSourcesOf = (
  host: HostWriter,
  failover: WorkloadFailover,
  http: LoopbackClient,
): Pick<AgentDaemonOptions, 'facts' | 'health'> => ({
  facts: (isAtRest) => {
    const cluster = createKubeApiPoller({
      url: LOCAL_API_URL,
      tls: K3S_LAYOUT.serverTls,
      request: http,
    })
    const { readers, stop } = startDriftRepairs({ host, isAtRest, monitor: streamToolOutput, log })
    return {
      read: createHostFactsReader({
        host,
        cluster,
        readers: {
          ...readers,
          ...createStatefulReaders(Date.now),
          failoverGaps: failover.readGaps,
          etcdRecord: () => updateEtcdRecord(host),
        },
      }),
      stop,
    }
  },
  health: (callbacks) => {
    const monitor = startHealthMonitor({
      ...callbacks,
      host,
      probes: createRealProbes(http),
      diagnoseK3s: createK3sDiagnosis(),
    })
    // Otherwise a command that waits for the components would end just before failover rolls them.
    return { ...monitor, checkNow: () => failover.spreadNow().then(monitor.checkNow) }
  },
})

const log = (line: string): void => {
  process.stderr.write(`${line}\n`)
}

const waitForStopSignal = (): Promise<void> =>
  new Promise((resolve) => {
    process.once('SIGTERM', () => resolve())
    process.once('SIGINT', () => resolve())
  })
