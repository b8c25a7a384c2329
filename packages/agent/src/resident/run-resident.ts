import { uptime } from 'node:os'
import {
  errorMessageOf,
  type ToCoordinatorBody,
  type OrderReport,
  type InventorySectionName,
  TO_AGENT_SCHEMAS,
  type ToCoordinatorName,
} from '@drover/protocol'
import type { AcceptMessage, HelloFacts } from '@drover/protocol/wire'
import { isFinalReport } from '../core/step-machine.ts'
import type { ReadFacts } from '../facts/read-facts.ts'
import type { HealthMonitor, HealthMonitorOptions } from '../health/health-monitor.ts'
import type { InventoryOutput } from '../inventory/collect.ts'
import type { OrderService } from '../runner/executor.ts'
import {
  connectToCoordinator,
  type Link,
  LinkClosed,
  type LinkOptions,
  type LinkState,
} from '../link/index.ts'
import { runMinorGc } from '../health/minor-gc.ts'
import { startFactsReporter } from './reporting/facts-reporter.ts'
import { type MessageHandlers, type QuerySources, createMessageHandlers } from './message-handlers.ts'
import { startInventoryReporter } from './reporting/inventory-reporter.ts'
import { createInventoryTriggers } from './reporting/inventory-triggers.ts'
import { createReportOutbox } from './reporting/report-outbox.ts'

type AgentLink = Pick<LinkOptions, 'coordinator' | 'keys' | 'store' | 'times'>

export type AgentDaemonOptions = {
  readonly link: AgentLink
  /** Returns the host details for the handshake's HELLO message. Called for each connection. */
  readonly hello: () => Promise<HelloFacts>
  readonly queries: QuerySources
  /**
   * Creates the step executor, given a callback that sends its reports and the coordinator's clock (ms, null
   * until known). The clock decides whether a step has expired.
   */
  readonly orders: (parts: ExecutorCallbacks) => OrderService
  /**
   * Builds the reader of the host's facts. The reader may also repair drift in what earlier steps set up;
   * `isAtRest` tells it that no step is queued or running.
   */
  readonly facts: (isAtRest: () => boolean) => { readonly read: ReadFacts; readonly stop: () => void }
  /** Starts the health checks, whose results become the `health` fact. */
  readonly health: (
    callbacks: Pick<HealthMonitorOptions, 'monotonic' | 'onChange' | 'onError'>,
  ) => HealthMonitor
  readonly collect: (sections: readonly InventorySectionName[], fresh: boolean) => Promise<InventoryOutput>
  /** `log` writes one line to the unit's log. */
  readonly output: { readonly onLink: (state: LinkState) => void; readonly log: (line: string) => void }
}

/** Callbacks that the agent process passes to the step executor. */
export type ExecutorCallbacks = {
  readonly onReport: (report: OrderReport) => void
  readonly serverNow: () => number | null
}

export type AgentDaemon = {
  /** Closes the session. Running steps continue in their own units. */
  readonly stop: () => Promise<void>
}

/**
 * Runs the agent: stays connected to the coordinator, reports facts and inventory, and accepts steps to run.
 * Losing the connection changes nothing on the host.
 */
export const startAgentDaemon = async (options: AgentDaemonOptions): Promise<AgentDaemon> => {
  const parts = assemble(options)
  parts.orders.start()
  const link = connectToCoordinator({ ...options.link, ...parts.linkParts })
  parts.attach(link)
  return {
    stop: async () => {
      parts.facts.stop()
      parts.source.stop()
      parts.health.stop()
      parts.inventory.stop()
      parts.orders.stop()
      options.queries.paths.close()
      await link.close()
    },
  }
}

/**
 * Creates and connects the agent's components. Until the coordinator connection is attached, sending throws
 * LinkClosed, as it does while disconnected.
 */
const assemble = (options: AgentDaemonOptions) => {
  const linkRef: { link: Link | null } = { link: null }
  const send = async <T extends ToCoordinatorName>(
    t: T,
    body: ToCoordinatorBody<T>,
    ack = false,
  ): Promise<void> => {
    if (linkRef.link === null) throw new LinkClosed('not connected yet')
    await linkRef.link.send(t, body, { ack })
  }
  const monotonic = (): number => performance.now()
  const onError = (error: unknown): void => {
    if (!(error instanceof LinkClosed)) options.output.log(errorMessageOf(error))
  }
  const inventory = startInventoryReporter({
    collect: options.collect,
    send: (body) => send('inventory', body),
    monotonic,
    onError,
  })
  const triggers = createInventoryTriggers({ inventory, monotonic, isStepOpen: () => orders.open() > 0 })
  const source = options.facts(() => linkRef.link !== null && orders.open() === 0)
  const health = options.health({ monotonic, onChange: () => facts.poll(), onError })
  const facts = startFactsReporter({
    read: async (bypassCache, only) => {
      if (only === undefined) triggers.poll()
      const read = await source.read(bypassCache, only)
      const checked = { health: await health.read(), applications: health.readApplications() }
      return { ...read, facts: { ...read.facts, ...checked } }
    },
    send: (body) => send('facts', body),
    sendNodes: (body) => send('nodes', body),
    link: () => linkRef.link,
    monotonic,
    onError,
    onRead: runMinorGc,
  })
  const onReport = (report: OrderReport): void => {
    outbox.deliver(report)
    if (!isFinalReport(report)) return
    health.onStepEnd()
    triggers.onStepEnd()
  }
  const orders = options.orders({ onReport, serverNow: () => linkRef.link?.serverNow() ?? null })
  const outbox = createReportOutbox({
    orders,
    send: (report, ack) => send('report', report, ack),
    // The coordinator counts a step as ended only once it has facts that were read after it stored the
    // result.
    onStored: facts.now,
  })
  const onSessionOpen = (digests: AcceptMessage['digests'] = {}): void => {
    outbox.resend()
    facts.resend(digests['facts'])
    inventory.resend(digests)
  }
  const handlers = createMessageHandlers({
    ...options.queries,
    takeover: options.link.store.takeover,
    orders,
    facts,
    health,
    inventory: { ...inventory, collectPending: triggers.flush },
    send,
    onError,
  })
  const attach = (link: Link): void => {
    linkRef.link = link
  }
  return {
    orders,
    source,
    health,
    facts,
    inventory,
    attach,
    linkParts: linkPartsOf({ options, orders, handlers, opened: onSessionOpen }),
  }
}

type LinkWiring = {
  readonly options: AgentDaemonOptions
  readonly orders: OrderService
  readonly handlers: MessageHandlers
  readonly opened: (digests: AcceptMessage['digests']) => void
}

const linkPartsOf = ({
  options,
  orders,
  handlers,
  opened: onSessionOpen,
}: LinkWiring): Pick<LinkOptions, 'messages' | 'reports' | 'onMessage' | 'onState'> => ({
  messages: TO_AGENT_SCHEMAS,
  reports: {
    hello: options.hello,
    heartbeat: () => ({
      t: 'heartbeat',
      body: { uptimeS: Math.floor(uptime()), wallTime: Date.now(), openOrders: orders.open() },
    }),
  },
  onMessage: async ({ t, body }) => {
    const handle = handlers[t as keyof MessageHandlers] as (body: unknown) => Promise<void>
    try {
      await handle(body)
    } catch (error) {
      options.output.log(`closing the session after a ${t} message failed: ${errorMessageOf(error)}`)
      throw error
    }
  },
  onState: (state) => {
    options.output.onLink(state)
    options.queries.watch.onLink(state)
    if (state.kind === 'open') onSessionOpen(state.digests)
  },
})
