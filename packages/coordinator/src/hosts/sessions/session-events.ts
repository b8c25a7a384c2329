import { AsyncLocalStorage } from 'node:async_hooks'
import { type HostId, createMessage } from '@drover/protocol'
import { CLOSE_CODES } from '@drover/protocol/wire'
import { commitHostReport } from '../../fleet/commit.ts'
import type { Context, OrderDeps } from '../../fleet/context.ts'
import { recordNewerEpoch } from '../enrolment/detect-older-database.ts'
import type { HubEvents, HubSession } from '../../fleet/hub/index.ts'
import { hostBootIdOf, resendOpenOrders } from '../orders/dispatch.ts'
import type { HostRow } from '../../store/hosts.ts'
import { isDiskFault } from '../../store/is-disk-fault.ts'
import { isAbsenceExpected } from './expected-absence.ts'
import { isUpdatingAgent } from '../agent-updates/update-progress.ts'
import { recordDisconnect } from './flapping.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import { isAwaitedBack, arrivalsOf } from './reconnecting.ts'
import { shouldRedirectHost, sendTakeoverInfo } from './coordinator-addresses.ts'
import { recordBootAndDetectClone } from './detect-clone.ts'
import type { Changes } from '../../store/changes.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { recordReturn } from '../../fleet/state/absences.ts'

type Deps = OrderDeps & Pick<Context, 'wallTime' | 'settings' | 'startedAt'>

/** Applies a connect or disconnect to the state, and returns what remains to be stored. */
type SessionEvent = () => Promise<Pick<Changes, 'hosts' | 'events'> | undefined>

/** Events that wait for the lock share a commit, because a whole fleet connects and disconnects at once. */
const BATCH_SIZE = 50

const handleEvents = async (context: Deps, batch: readonly SessionEvent[]): Promise<void> => {
  const all: Pick<Changes, 'hosts' | 'events'>[] = []
  for (const handle of batch)
    try {
      all.push((await handle()) ?? {})
    } catch (error) {
      context.log.error({ error }, 'session event failed')
    }
  await commitHostReport(context, {
    // A later event of the batch may have changed the row again.
    hosts: all.flatMap(({ hosts = [] }) => hosts).flatMap(({ id }) => context.state.hosts.get(id) ?? []),
    events: all.flatMap(({ events = [] }) => events),
  })
}

/** Creates the handlers for hosts connecting and disconnecting. */
export const createConnectionHandlers = (context: Deps): HubEvents => {
  // A session may be closed while the lock is held, so the handler must leave that async context to acquire
  // the lock itself.
  const runOutsideLock = AsyncLocalStorage.snapshot()
  const waiting: SessionEvent[] = []
  let isStopping = false
  const enqueue = (event: SessionEvent): void => {
    waiting.push(event)
    runOutsideLock(() => context.withLock(() => handleEvents(context, waiting.splice(0, BATCH_SIZE)))).catch(
      (error: unknown) => context.log.error({ error }, 'session event failed'),
    )
  }
  return {
    onOpen: (session) => enqueue(() => handleOpen(context, session)),
    onClose: (session, code) => enqueue(async () => handleClose(context, session, { code, isStopping })),
    onStop: () => void (isStopping = true),
    onRejected: (refusal) =>
      context.log.warn(
        { address: refusal.address, code: refusal.code ?? refusal.close, reason: refusal.reason },
        'connection refused',
      ),
    onHandlerError: (session, t, error) =>
      context.log.error({ host: session.nodeId, reason: t, error }, "message couldn't be handled"),
  }
}

const turnAway = (session: HubSession, code: Parameters<HubSession['close']>[0]): undefined => {
  session.close(code)
  return undefined
}

const handleOpen = async (context: Deps, session: HubSession): ReturnType<SessionEvent> => {
  const id = session.nodeId as HostId
  const now = context.now()
  const host = context.state.hosts.get(id)
  const boot = hostBootIdOf(session)
  // The host was removed or approved between its handshake and now. It must reconnect to learn that.
  if (host === undefined) return turnAway(session, CLOSE_CODES.refused)
  if (host.state === 'active' && session.state === 'pending') return turnAway(session, CLOSE_CODES.superseded)
  await recordNewerEpoch(context, host, session.hello.maxEpochSeen)
  if (shouldRedirectHost(context, session.hello)) return turnAway(session, 1001)
  await recordBootAndDetectClone(context, host, boot)
  recordReturn(context.state, id, now)
  if (isAwaitedBack(context, id)) arrivalsOf(context.state).lastAt = now
  context.state.live.set(id, {
    online: false,
    onlineAt: now,
    clockOffsetMs: null,
    ...context.state.live.get(id),
    boot,
  })
  // Send pending step orders before the host counts as online, so that newer ones never overtake them. If the
  // disk is full, unsent orders stay queued until `expireOrders` can send them.
  await resendOpenOrders(context, id).catch((error: unknown) => {
    if (!isDiskFault(error)) throw error
  })
  context.state.live.set(id, {
    online: true,
    onlineAt: now,
    clockOffsetMs: session.hello.wallTime - context.wallTime(),
    boot,
  })
  sendTakeoverInfo(context, session)
  const message = createMessage('host.online', { host: host.name })
  wakeFor(context, id)
  return { events: [{ at: now, host: host.name, said: message }] }
}

const isDisconnectExpected = ({ state, now }: Deps, id: HostId): boolean =>
  isAbsenceExpected(state, id, now()) || isUpdatingAgent(state, id)

const isReplaced = ({ hub }: Deps, session: HubSession): boolean =>
  (hub().session(session.nodeId) ?? session) !== session

const handleClose = (
  context: Deps,
  session: HubSession,
  { code, isStopping }: { readonly code: number; readonly isStopping: boolean },
): Awaited<ReturnType<SessionEvent>> => {
  const id = session.nodeId as HostId
  const host = context.state.hosts.get(id)
  if (host === undefined || isReplaced(context, session)) return undefined
  if (shouldRedirectHost(context, session.hello) && context.state.live.get(id)?.online !== true)
    return undefined
  const now = context.now()
  const lastMessageAt = now - Math.round(session.idleMs())
  if (!isDisconnectExpected(context, id)) recordDisconnect(context.state, id, now)
  context.state.live.set(id, {
    online: false,
    onlineAt: now,
    lastMessageAt,
    clockOffsetMs: context.state.live.get(id)?.clockOffsetMs ?? null,
  })
  const row: HostRow = { ...host, lastSeen: lastMessageAt }
  const message = createMessage('host.offline', { host: host.name })
  applyChanges(context.state, { hosts: [row] })
  // The coordinator's own stop says nothing about a host, and a large fleet's events would displace the history.
  if (isStopping) return { hosts: [row] }
  context.log.info({ host: host.name, code }, 'host disconnected')
  wakeFor(context, id)
  return { hosts: [row], events: [{ at: now, host: host.name, said: message }] }
}

const wakeFor = (context: Deps, id: HostId): void => {
  const cluster = clusterOfHost(context.state, id)
  if (cluster !== null) context.wake(cluster.name)
}
