import { AsyncLocalStorage } from 'node:async_hooks'
import { type HostId, say } from '@drover/protocol'
import { CLOSE } from '@drover/protocol/wire'
import { commitTold } from '../commit.ts'
import type { Context } from '../context.ts'
import { noteEpoch } from '../enrol/note-epoch.ts'
import type { HubEvents, HubSession } from '../hub/index.ts'
import { bootOf, resend } from '../loop/dispatch.ts'
import type { HostRow } from '../store/hosts.ts'
import { isDiskFault } from '../store/is-disk-fault.ts'
import { noteGone } from '../world/flapping.ts'
import { clusterOf } from '../world/world.ts'
import { noteBoot } from './clone.ts'

/** Creates the handlers for hosts connecting and disconnecting. */
export const createSessionEvents = (context: Context): HubEvents => {
  // A session may be closed while the lock is held, so the handler must leave that async context to acquire
  // the lock itself.
  const outside = AsyncLocalStorage.snapshot()
  const follow = (work: () => Promise<void>): void => {
    outside(() => context.turn(work)).catch((error: unknown) =>
      context.log.error({ error }, 'session event failed'),
    )
  }
  return {
    onOpen: (session) => follow(() => opened(context, session)),
    onClose: (session, code) => follow(() => closed(context, session, code)),
    onTurnedAway: (away) =>
      context.log.warn(
        { address: away.address, code: away.code ?? away.close, reason: away.reason },
        'connection refused',
      ),
    onHandlerError: (session, t, error) =>
      context.log.error({ host: session.nodeId, reason: t, error }, "message couldn't be handled"),
  }
}

const opened = async (context: Context, session: HubSession): Promise<void> => {
  const id = session.nodeId as HostId
  const now = context.now()
  const host = context.world.hosts.get(id)
  const boot = bootOf(session)
  // The host was removed or approved between its handshake and now. It must reconnect to learn that.
  if (host === undefined) return session.close(CLOSE.refused)
  if (host.state === 'active' && session.state === 'pending') return session.close(CLOSE.superseded)
  await noteBoot(context, host, boot)
  context.world.live.set(id, {
    online: false,
    onlineAt: now,
    clockOffsetMs: null,
    ...context.world.live.get(id),
    boot,
  })
  // Send pending orders before the host counts as online, so that newer ones never overtake them. On a full
  // disk, queued ones stay queued, and `expireOrders` sends them once there is room.
  await resend(context, id).catch((error: unknown) => {
    if (!isDiskFault(error)) throw error
  })
  context.world.live.set(id, {
    online: true,
    onlineAt: now,
    clockOffsetMs: session.hello.wallTime - context.wallTime(),
    boot,
  })
  await noteEpoch(context, host, session.hello.maxEpochSeen)
  const said = say('host.online', { host: host.name })
  await commitTold(context, { events: [{ at: now, host: host.name, said }] })
  wakeFor(context, id)
}

const closed = async (context: Context, session: HubSession, code: number): Promise<void> => {
  const id = session.nodeId as HostId
  const host = context.world.hosts.get(id)
  const replaced = context.hub().session(id)
  if (host === undefined || (replaced !== undefined && replaced !== session)) return
  const now = context.now()
  const heardAt = now - Math.round(session.silentMs())
  noteGone(context.world, id, now)
  context.world.live.set(id, {
    online: false,
    onlineAt: now,
    heardAt,
    clockOffsetMs: context.world.live.get(id)?.clockOffsetMs ?? null,
  })
  const row: HostRow = { ...host, lastSeen: heardAt }
  const said = say('host.offline', { host: host.name })
  await commitTold(context, { hosts: [row], events: [{ at: now, host: host.name, said }] })
  context.log.info({ host: host.name, code }, 'host disconnected')
  wakeFor(context, id)
}

const wakeFor = (context: Context, id: HostId): void => {
  const cluster = clusterOf(context.world, id)
  if (cluster !== null) context.wake(cluster.name)
}
