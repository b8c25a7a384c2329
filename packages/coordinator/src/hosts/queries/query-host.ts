import { randomUUID } from 'node:crypto'
import { DroverError, type HostId, type ToAgentBody, type ToCoordinatorBody } from '@drover/protocol'
import type { Context, QueryDeps } from '../../fleet/context.ts'
import type { HostRow } from '../../store/hosts.ts'
import {
  QUERY_RESPONSE_TYPES,
  type QueryResponseType,
  type HostQueryType,
} from '../../fleet/pending-queries.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { mayReceive } from '../../fleet/hub/index.ts'
import { oldAgentError } from '../../core/planner/agent-support.ts'

/** Default time that a host has to respond to a query. */
export const QUERY_TIMEOUT_S = 10

/**
 * The query to send. `take` receives each part of the response, and returns null until the result is
 * complete.
 */
type QueryOptions<Q extends HostQueryType, Result> = {
  readonly t: Q
  readonly body: Omit<ToAgentBody<Q>, 'id'>
  readonly take: (part: ToCoordinatorBody<QueryResponseType<Q>>) => Result | null
  readonly timeoutS?: number
}

/**
 * Sends a query to a host and waits for the complete response. Throws `host.offline` or `step.timeout` if
 * none arrives.
 */
export const queryHost = async <Q extends HostQueryType, Result>(
  context: QueryDeps,
  host: Pick<HostRow, 'id' | 'name'>,
  { t, body, take, timeoutS = QUERY_TIMEOUT_S }: QueryOptions<Q, Result>,
): Promise<Result> => {
  const session = context.hub().session(host.id)
  if (session === undefined) throw new DroverError('host.offline', `${host.name} isn't connected`)
  if (!mayReceive(session)) throw oldAgentError(host)
  const id = randomUUID()
  const answered = Promise.withResolvers<Result>()
  const timeoutMessage = `${host.name} didn't answer within ${String(timeoutS)} s`
  const timer = setTimeout(
    () => answered.reject(new DroverError('step.timeout', timeoutMessage)),
    timeoutS * 1000,
  )
  context.pendingQueries.set(id, {
    host: host.id,
    answer: QUERY_RESPONSE_TYPES[t],
    take: (part) => {
      const result = take(part as ToCoordinatorBody<QueryResponseType<Q>>)
      if (result !== null) answered.resolve(result)
    },
  })
  try {
    session
      .send(t, { id, ...body })
      .catch(() => answered.reject(new DroverError('host.offline', `${host.name} has just disconnected`)))
    return await answered.promise
  } finally {
    clearTimeout(timer)
    context.pendingQueries.delete(id)
  }
}

/** Like {@link queryHost}, but returns null if no response arrives. */
export const tryQueryHost = <Q extends HostQueryType, Result>(
  context: QueryDeps,
  host: Pick<HostRow, 'id' | 'name'>,
  options: QueryOptions<Q, Result>,
): Promise<Result | null> =>
  queryHost(context, host, options).catch((error: unknown) => {
    if (error instanceof DroverError) return null
    throw error
  })

/** Has a connected host try TCP ports. Returns no results if it doesn't respond within a few seconds. */
export const probePorts = async (
  context: QueryDeps & Pick<Context, 'hostWaitTimeoutMs'>,
  id: HostId,
  body: Omit<ToAgentBody<'probe'>, 'id'>,
): Promise<ToCoordinatorBody<'probed'>['results']> => {
  if (context.hub().session(id)?.state !== 'active') return []
  const host = { id, name: hostNameOf(context.state, id) }
  const timeoutS = context.hostWaitTimeoutMs / 1000
  return (
    (await tryQueryHost(context, host, { t: 'probe', body, take: ({ results }) => results, timeoutS })) ?? []
  )
}

const queryIdOf = (part: ToCoordinatorBody<QueryResponseType>): string => ('re' in part ? part.re : part.id)

/**
 * Passes a response part to its pending query. It is dropped if the query is unknown, was sent to another
 * host or expects another message type.
 */
export const handleQueryResponse = <T extends QueryResponseType>(
  context: QueryDeps,
  host: string,
  { t, part }: { readonly t: T; readonly part: ToCoordinatorBody<T> },
): void => {
  const pending = context.pendingQueries.get(queryIdOf(part))
  if (pending?.host === host && pending.answer === t) pending.take(part)
}
