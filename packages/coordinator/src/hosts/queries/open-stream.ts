import { DroverError, type ErrorCode, type HostId, type ToCoordinatorBody } from '@drover/protocol'
import type { RelayTarget } from '@drover/protocol/wire'
import { type RelayRefusal, relayRefusalOf, streamLimitRefusalOf } from '../../core/relay.ts'
import type { Context, QueryDeps } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { clusterOfHost, isCloned } from '../../fleet/state/queries.ts'
import { isDbRestoreUnconfirmed, isSuperseded } from '../../fleet/state/recovery.ts'
import type { ApiTokenRow } from '../../store/auth/api-tokens.ts'
import type { HostRow } from '../../store/hosts.ts'
import { queryHost } from './query-host.ts'

type Deps = QueryDeps & Pick<Context, 'relay' | 'removals' | 'wallTime'>
type Failure = NonNullable<ToCoordinatorBody<'relay.opened'>['failure']>

/** A slow host may have to start a process, and then connect over a slow link. */
const OPEN_TIMEOUT_S = 20

const refusalOf = (state: FleetState, id: HostId, target: RelayTarget): RelayRefusal | null => {
  const host = state.hosts.get(id)
  if (host === undefined) return { code: 'resource.unknown', message: 'the host has been removed' }
  const cluster = clusterOfHost(state, id)
  return relayRefusalOf({
    target,
    host: { ...host, isCloned: isCloned(host) },
    cluster: cluster && {
      name: cluster.name,
      role: cluster.resolved.roles[id] ?? 'agent',
      allowsRelay: cluster.spec.relay === true,
    },
    isHeld: isDbRestoreUnconfirmed(state) || isSuperseded(state),
  })
}

/**
 * Whether an API token still gives access to a host. A cluster-scoped token loses access when the host leaves
 * the cluster.
 */
const stillCovers = ({ state, removals, wallTime }: Deps, token: ApiTokenRow, host: HostId): boolean =>
  !removals.has(token.id) &&
  wallTime() < token.expires_at &&
  (token.cluster === null || clusterOfHost(state, host)?.name === token.cluster)

const FAILURES: Readonly<Record<Failure['kind'], readonly [code: ErrorCode, verb: string]>> = {
  denied: ['relay.denied', 'denies the stream'],
  closed: ['relay.unreachable', "can't reach the target"],
  failed: ['relay.unreachable', "can't connect to the relay"],
}

type StreamRequest = { readonly host: HostRow; readonly target: RelayTarget; readonly token: ApiTokenRow }

/** Has a host connect a target to the relay, and returns the ticket for the stream's other end. */
export const openStream = async (context: Deps, { host, target, token }: StreamRequest): Promise<string> => {
  const { state, relay } = context
  const { id } = host
  const owner = { token: token.id, host: host.name }
  const refusal = refusalOf(state, id, target) ?? streamLimitRefusalOf(relay.streams(), owner, target)
  if (refusal !== null) throw new DroverError(refusal.code, refusal.message)
  const mayStayOpen = (): boolean => stillCovers(context, token, id) && refusalOf(state, id, target) === null
  const stream = relay.create({ ...owner, mayStayOpen })
  try {
    const { failure } = await queryHost(context, host, {
      t: 'relay.open',
      body: { target, ticket: stream.hostTicket },
      take: (result) => result,
      timeoutS: OPEN_TIMEOUT_S,
    })
    if (failure === null) return stream.clientTicket
    const [code, verb] = FAILURES[failure.kind]
    throw new DroverError(code, `${host.name} ${verb}: ${failure.message}`)
  } catch (error) {
    stream.close()
    throw error
  }
}
