import type { ForAgent, FromAgent, ToAgent, ToCoordinator } from '@drover/protocol'
import type { LogSources } from '../host/log-sources.ts'
import type { Orders } from '../runner/executor.ts'
import type { AuditHeads } from './audit-heads.ts'
import { collectYoung } from './collect-young.ts'
import type { startFactsReporter } from './facts-reporter.ts'
import type { startInventoryReporter } from './inventory-reporter.ts'
import type { PathProber } from './paths/path-prober.ts'
import { probe } from './probe.ts'
import { readLogs } from './read-logs.ts'
import { searchLogs } from './search-logs.ts'

/** One handler per coordinator message type. A handler resolves once the message can be acknowledged. */
export type Handlers = { readonly [T in ToAgent]: (body: ForAgent<T>) => Promise<void> }

type HandlerParts = {
  readonly logs: LogSources
  readonly paths: PathProber
  readonly heads: AuditHeads
  readonly orders: Orders
  readonly facts: ReturnType<typeof startFactsReporter>
  readonly inventory: ReturnType<typeof startInventoryReporter>
  readonly send: <T extends ToCoordinator>(t: T, body: FromAgent<T>) => Promise<void>
  readonly onError: (error: unknown) => void
}

export const handlersOf = ({
  logs,
  paths,
  heads,
  orders,
  facts,
  inventory,
  send,
  onError,
}: HandlerParts): Handlers => {
  /**
   * Responds in the background, because queries are slow and need no persistence. If the connection drops,
   * the caller asks again.
   */
  const answer = async <T extends ToCoordinator>(
    t: T,
    parts: Promise<readonly FromAgent<T>[]>,
  ): Promise<void> => {
    const sendAll = async (): Promise<void> => {
      for (const part of await parts) await send(t, part)
    }
    sendAll().catch(onError).finally(collectYoung)
  }
  return {
    order: (body) => {
      paths.close() // The order may start k3s, which needs these ports.
      return orders.submit(body)
    },
    observe: async (body) => facts.observe(body),
    'inventory.refresh': async () => inventory.collect([], true),
    'logs.read': (body) => answer('logs.chunk', readLogs(logs, body)),
    'logs.search': (body) => answer('logs.found', searchLogs(logs, body, Date.now())),
    probe: (body) => answer('probed', whole(probe(body))),
    'paths.listen': (body) => answer('paths.listening', whole(paths.listen(body, orders.open() === 0))),
    'paths.probe': (body) => answer('paths.probed', whole(paths.probe(body))),
    // A full disk is no reason to end the session.
    'audit.keep': (head) => heads.keep(head).catch(onError),
    'audit.read': ({ id }) =>
      answer(
        'audit.heads',
        heads.read().then((kept) => [{ re: id, heads: kept }]),
      ),
  }
}

const whole = async <T>(answer: Promise<T>): Promise<readonly T[]> => [await answer]
