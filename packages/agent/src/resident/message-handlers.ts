import type { Json, ToAgentBody, ToAgentName, ToCoordinatorBody, ToCoordinatorName } from '@drover/protocol'
import type { HealthMonitor } from '../health/health-monitor.ts'
import type { LogSources } from '../host/log-sources.ts'
import type { TakeoverStore } from '../link/index.ts'
import type { OrderService } from '../runner/executor.ts'
import type { AuditHashStore } from './state/audit-heads.ts'
import type { CoordinatorWatch } from './coordinator-watch.ts'
import { runMinorGc } from '../health/minor-gc.ts'
import type { startFactsReporter } from './reporting/facts-reporter.ts'
import type { InventoryReporter } from './reporting/inventory-reporter.ts'
import type { UsageReader } from './reporting/usage-reader.ts'
import type { PathProber } from './probing/path-prober.ts'
import { probeTcpTargets } from './probing/tcp-probe.ts'
import { readLogMask, readLogs, searchLogs } from './logs.ts'

/** One handler per coordinator message type. A handler resolves once the message can be acknowledged. */
export type MessageHandlers = { readonly [T in ToAgentName]: (body: ToAgentBody<T>) => Promise<void> }

/** Answers a question about this server's cluster. It reports a failure instead of throwing. */
export type ClusterInspector = (
  topic: string,
  params: Json,
) => Promise<Omit<ToCoordinatorBody<'cluster.inspected'>, 're'>>

/** Connects a target to the coordinator's relay. It reports a failure instead of throwing. */
export type StreamOpener = (body: ToAgentBody<'relay.open'>) => Promise<ToCoordinatorBody<'relay.opened'>>

/** The sources used to answer the coordinator's queries. */
export type QuerySources = {
  readonly logs: LogSources
  readonly paths: PathProber
  readonly heads: AuditHashStore
  readonly usage: UsageReader
  readonly inspect: ClusterInspector
  readonly openStream: StreamOpener
  readonly watch: CoordinatorWatch
}

type HandlerDependencies = QuerySources & {
  readonly takeover: TakeoverStore | undefined
  readonly orders: OrderService
  readonly facts: ReturnType<typeof startFactsReporter>
  readonly health: HealthMonitor
  readonly inventory: Pick<InventoryReporter, 'collect'> & { readonly collectPending: () => void }
  readonly send: <T extends ToCoordinatorName>(t: T, body: ToCoordinatorBody<T>) => Promise<void>
  readonly onError: (error: unknown) => void
}

export const createMessageHandlers = ({
  logs,
  paths,
  heads,
  usage,
  inspect,
  openStream,
  watch,
  takeover,
  orders,
  facts,
  health,
  inventory,
  send,
  onError,
}: HandlerDependencies): MessageHandlers => {
  /**
   * Answers a query in the background, because it may be slow. Nothing is persisted: if the connection drops,
   * the coordinator asks again.
   */
  const respond = async <T extends ToCoordinatorName>(
    t: T,
    parts: Promise<readonly ToCoordinatorBody<T>[]>,
  ): Promise<void> => {
    const sendAll = async (): Promise<void> => {
      for (const part of await parts) await send(t, part)
    }
    sendAll().catch(onError).finally(runMinorGc)
  }
  return {
    order: async (body) => {
      await orders.submit(body)
      // A step for the cluster may start k3s, which needs the ports of the network probes.
      if (orders.open() > 0) paths.close()
    },
    observe: async (body) => facts.observe(body),
    // The coordinator also sends this when a run is done, so collect the inventory that the run's steps may
    // have changed.
    'check-health': async () => {
      inventory.collectPending()
      void health.checkNow().then(facts.healthChecked)
    },
    'inventory.refresh': async () => inventory.collect([], true),
    'logs.read': (body) =>
      respond(
        'logs.chunk',
        readLogMask(logs).then((mask) => readLogs(logs, body, mask)),
      ),
    'logs.search': (body) => respond('logs.found', searchLogs(logs, body, Date.now())),
    'takeover.keep': async (info) => takeover?.update(info),
    'coordinator.watch': async (body) => watch.renew(body),
    'applications.watch': async (body) => health.setApplicationScope(body),
    probe: (body) => respond('probed', asSingleChunk(probeTcpTargets(body))),
    'paths.listen': (body) =>
      respond('paths.listening', asSingleChunk(paths.listen(body, orders.open() === 0))),
    'paths.probe': (body) => respond('paths.probed', asSingleChunk(paths.probe(body))),
    // A failure to store the audit log hash, such as a full disk, is only logged, so that it doesn't end the
    // session.
    'audit.keep': (head) => heads.keep(head).catch(onError),
    'audit.read': ({ id }) =>
      respond(
        'audit.heads',
        heads.read().then((kept) => [{ re: id, heads: kept }]),
      ),
    'cluster.inspect': ({ id, topic, params }) =>
      respond(
        'cluster.inspected',
        inspect(topic, params).then((result) => [{ re: id, ...result }]),
      ),
    'relay.open': (body) => respond('relay.opened', asSingleChunk(openStream(body))),
    'usage.read': ({ id }) =>
      respond(
        'usage.report',
        usage().then((read) => [{ re: id, usage: read }]),
      ),
  }
}

const asSingleChunk = async <T>(respond: Promise<T>): Promise<readonly T[]> => [await respond]
