import { CAPABILITY_FLOOR, encodeCapabilityLevel } from '@drover/protocol'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { DEFAULT_HUB_LIMITS } from '../../../packages/coordinator/src/fleet/hub/index.ts'
import { eventually } from '../../kit/wire/eventually.ts'
import { createTestHost } from '../../kit/wire/identity.ts'
import { openRawSession, noteFrame } from '../../kit/wire/raw-session.ts'
import { createWireFixture } from '../../kit/wire/wire-fixture.ts'
import { LinkClosed } from '../../../packages/agent/src/link/index.ts'

// These tests use real sockets on a possibly busy machine. The timeout only guards against hangs.
vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })

const running = createWireFixture()
afterEach(running.stopAll)
const ID = '11111111-1111-4111-8111-111111111111'

describe('an agent session', () => {
  it('a host connects with a join token, stores its enrolment, and exchanges messages both ways', async () => {
    const coordinator = await running.coordinator()
    const linked = await running.openHost(coordinator)
    const { nodeId } = linked.host
    expect(linked.store.accepted).toMatchObject({
      nodeId,
      state: 'active',
      epoch: 3,
      endpoints: [coordinator.url],
    })
    await linked.link.send('note', { hello: 1 }, { ack: true, id: ID })
    expect(coordinator.received.at(-1)).toEqual({ nodeId, t: 'note', body: { hello: 1 }, id: ID })
    await coordinator.hub.session(nodeId)?.send('ping', { n: 7 })
    await eventually('acknowledged by the host', () => coordinator.acked.length === 1)
    expect(linked.messages).toMatchObject([{ t: 'ping', body: { n: 7 }, id: coordinator.acked[0] }])
  })

  it('a Drover agent below the floor connects, and is sent only the orders that update it', async () => {
    const coordinator = await running.coordinator()
    const host = createTestHost({ takes: [encodeCapabilityLevel(CAPABILITY_FLOOR - 1)] })
    const linked = await running.openHost(coordinator, { host })
    await linked.link.send('note', 'connected', { ack: true })
    const steps = [undefined, 'k3s.start', 'agent.rekey', 'agent.update']
    const session = coordinator.hub.session(host.nodeId)
    const sent = await Promise.allSettled(
      steps.map(async (step, n) => session?.send('ping', { n }, { ...(step && { step }) })),
    )
    expect(sent.map(({ status }) => status)).toEqual(['rejected', 'rejected', 'fulfilled', 'fulfilled'])
    await eventually('acknowledged by the host', () => coordinator.acked.length === 2)
    expect(linked.messages.map(({ body }) => body)).toEqual([{ n: 2 }, { n: 3 }])
  })

  it('the host acknowledges a message only after its handler has finished', async () => {
    const coordinator = await running.coordinator()
    const linked = await running.openHost(coordinator)
    const gate = Promise.withResolvers<undefined>()
    linked.gate.wait = async () => gate.promise
    await coordinator.hub.session(linked.host.nodeId)?.send('ping', { n: 1 })
    await eventually('handed over', () => linked.messages.length === 1)
    await linked.link.send('note', 'later', { ack: true })
    expect(coordinator.acked).toEqual([])
    gate.resolve(undefined)
    await eventually('acknowledged', () => coordinator.acked.length === 1)
  })

  it('the coordinator acknowledges a message only after its handler has stored it', async () => {
    const coordinator = await running.coordinator()
    const linked = await running.openHost(coordinator)
    await linked.link.send('note', 'first', { ack: true })
    const gate = Promise.withResolvers<undefined>()
    const entered = Promise.withResolvers<undefined>()
    coordinator.gate.wait = async () => {
      entered.resolve(undefined)
      return gate.promise
    }
    let isAcknowledged = false
    const sending = linked.link.send('note', 'second', { ack: true }).then(() => (isAcknowledged = true))
    await entered.promise
    await coordinator.hub.session(linked.host.nodeId)?.send('ping', { n: 1 })
    await eventually('a later message', () => linked.messages.length === 1)
    expect(isAcknowledged).toBe(false)
    gate.resolve(undefined)
    await sending
  })

  it('`link.send` rejects if the connection closes before the acknowledgement, or is already closed', async () => {
    const coordinator = await running.coordinator()
    const linked = await running.openHost(coordinator)
    coordinator.gate.wait = async () => new Promise(() => undefined)
    const sending = linked.link.send('note', 1, { ack: true }).catch((error: unknown) => error)
    await linked.link.close()
    expect(await sending).toBeInstanceOf(LinkClosed)
    await expect(linked.link.send('note', 2)).rejects.toBeInstanceOf(LinkClosed)
    expect(linked.states.at(-1)).toEqual({ kind: 'closed' })
  })

  it("serverNow returns the coordinator's time once the session is open", async () => {
    const coordinator = await running.coordinator()
    const linked = running.host(coordinator)
    expect(linked.link.serverNow()).toBeNull()
    await eventually('open', () => linked.states.find((state) => state.kind === 'open'))
    expect(Math.abs((linked.link.serverNow() ?? 0) - Date.now())).toBeLessThan(5_000)
  })

  it('the host paces a burst of messages to stay within its rate limit', async () => {
    const coordinator = await running.coordinator()
    const linked = await running.openHost(coordinator)
    await Promise.all(
      Array.from({ length: 230 }, async (_, at) => linked.link.send('note', at, { ack: true })),
    )
    expect(linked.states.filter((state) => state.kind === 'open')).toHaveLength(1)
    expect(coordinator.received.filter(({ t }) => t === 'note').map(({ body }) => body)).toEqual(
      Array.from({ length: 230 }, (_, at) => at),
    )
  })
})

describe('batched reads for idle hosts', () => {
  const quietWithin = (batch: number) => ({
    policy: { times: { ...DEFAULT_HUB_LIMITS.times, idle: -1, batch } },
  })

  it("the coordinator delivers and acknowledges a host's messages in order when it reads in batches", async () => {
    const coordinator = await running.coordinator(quietWithin(20))
    const linked = await running.openHost(coordinator)
    for (const body of ['one', 'two']) await linked.link.send('note', body, { ack: true })
    await Promise.all(
      ['three', 'four', 'five'].map(async (body) => linked.link.send('note', body, { ack: true })),
    )
    expect(coordinator.received.filter(({ t }) => t === 'note').map(({ body }) => body)).toEqual([
      'one',
      'two',
      'three',
      'four',
      'five',
    ])
  })

  it("the coordinator delivers a host's buffered frames even if the host disconnects first", async () => {
    const coordinator = await running.coordinator(quietWithin(3_600_000))
    const session = await openRawSession(coordinator)
    for (const body of ['one', 'two']) session.send(session.channel.seal(noteFrame(body)))
    session.raw.socket.end()
    await eventually('gone', () => coordinator.closed.length === 1)
    expect(coordinator.received.map(({ body }) => body)).toEqual(['one', 'two'])
  })

  it("the coordinator drops a host's buffered frames once it has closed the session", async () => {
    const coordinator = await running.coordinator(quietWithin(3_600_000))
    const session = await openRawSession(coordinator)
    // The first eight frames are read immediately and open the session. The ninth waits for the next batch.
    for (let frame = 1; frame <= 9; frame += 1) session.send(session.channel.seal(noteFrame(frame)))
    await eventually('open', () => coordinator.received.length === 8)
    coordinator.hub.close(session.host.nodeId, 4500)
    expect(await session.raw.closed).toBe(4500)
    await eventually('gone', () => coordinator.closed.length === 1)
    expect(coordinator.received).toHaveLength(8)
  })
})

describe('host reconnection', () => {
  it('after a coordinator restart, a host reconnects with its enrolment record and no join token', async () => {
    const first = await running.coordinator()
    const linked = await running.openHost(first)
    await first.stop()
    await eventually('waiting', () => linked.states.find((state) => state.kind === 'waiting'))
    const { key, certificate, registry, port } = first
    const second = await running.coordinator({ key, certificate, registry, port })
    await eventually('open again', () => second.hub.session(linked.host.nodeId))
    expect(registry.asked.enrol).toBe(1)
  })

  it('a host reconnects to a coordinator that was restored to a time before the host enrolled', async () => {
    const coordinator = await running.coordinator()
    const linked = await running.openHost(coordinator)
    coordinator.registry.forget(linked.host.nodeId)
    coordinator.hub.close(linked.host.nodeId, 4500)
    await eventually('open again', () => linked.states.filter((state) => state.kind === 'open').length === 2)
    expect(coordinator.registry.asked.enrol).toBe(1)
    expect(coordinator.registry.enrolled.get(linked.host.nodeId)).toMatchObject({
      ok: true,
      nodeId: linked.host.nodeId,
    })
  })

  it('a host falls back to the next coordinator URL, then prefers the URLs from the handshake', async () => {
    const coordinator = await running.coordinator()
    const linked = await running.openHost(coordinator, { urls: ['https://127.0.0.1:1', coordinator.url] })
    const tried = linked.states.flatMap((state) => (state.kind === 'connecting' ? [state.url] : []))
    expect(tried).toEqual(['https://127.0.0.1:1', coordinator.url])
    coordinator.hub.close(linked.host.nodeId, 4500)
    await eventually('open again', () => linked.states.filter((state) => state.kind === 'open').length === 2)
    expect(linked.states.flatMap((state) => (state.kind === 'open' ? [state.url] : [])).at(-1)).toBe(
      coordinator.url,
    )
  })

  it('a revoked host is refused, retries hourly, and never reuses its token', async () => {
    const coordinator = await running.coordinator()
    const waits: number[] = []
    const linked = await running.openHost(coordinator, {
      times: { retry: (usual) => (waits.push(usual), 10) },
    })
    coordinator.registry.revoke(linked.host.nodeId)
    coordinator.hub.close(linked.host.nodeId, 4403)
    const waiting = await eventually('refused', () =>
      linked.states.find((state) => state.kind === 'waiting' && state.cause.code === 'refused'),
    )
    expect(waiting).toMatchObject({ cause: { refuse: 'revoked' } })
    await eventually('asked again', () => coordinator.registry.asked.resume >= 2)
    expect(coordinator.registry.asked.enrol).toBe(1)
    expect(waits.at(-1)).toBeGreaterThanOrEqual(3_600_000)
  })

  it('a host with no enrolment record and no token reports not-enrolled and sends no request', async () => {
    const coordinator = await running.coordinator()
    const linked = running.host(coordinator, { store: { token: null, accepted: null, writes: 0 } })
    const waiting = await eventually('waiting', () => linked.states.find((state) => state.kind === 'waiting'))
    expect(waiting).toMatchObject({ cause: { code: 'not-enrolled' } })
    expect(coordinator.registry.asked).toEqual({ tokenKey: 0, enrol: 0, resume: 0 })
  })

  it('a host with a full disk opens no session until space is free', async () => {
    const coordinator = await running.coordinator()
    const store = { token: coordinator.registry.token(), accepted: null, writes: 0, isFull: true }
    const linked = running.host(coordinator, { store })
    expect(
      await eventually('waiting', () => linked.states.find((state) => state.kind === 'waiting')),
    ).toMatchObject({
      cause: { code: 'ended', detail: 'no space left' },
    })
    expect(coordinator.opened).toEqual([])
    store.isFull = false
    await eventually('open', () => coordinator.hub.session(linked.host.nodeId))
    expect(coordinator.registry.asked.enrol).toBeGreaterThan(1)
    expect(coordinator.registry.enrolled.size).toBe(1)
  })

  it('a host whose join token is refused reports token-refused and stores nothing', async () => {
    const coordinator = await running.coordinator()
    const token = coordinator.registry.token(0)
    const linked = running.host(coordinator, { token })
    const waiting = await eventually('waiting', () => linked.states.find((state) => state.kind === 'waiting'))
    expect(waiting).toMatchObject({ cause: { code: 'refused', refuse: 'token-refused' } })
    expect(linked.store.accepted).toBeNull()
  })
})

describe('two connections from one host', () => {
  it('when a host connects twice, the coordinator closes the older session and reports a duplicate', async () => {
    const coordinator = await running.coordinator()
    const host = createTestHost()
    const older = await openRawSession(coordinator, host)
    older.send(older.channel.seal(noteFrame('older')))
    await eventually('older', () => coordinator.opened.length === 1)
    const newer = await openRawSession(coordinator, host)
    expect(coordinator.duplicates).toEqual([])
    newer.send(newer.channel.seal(noteFrame('newer')))
    expect(await older.raw.closed).toBe(4409)
    expect(coordinator.duplicates).toMatchObject([
      { older: { nodeId: host.nodeId }, newer: { nodeId: host.nodeId } },
    ])
    expect(coordinator.hub.sessions()).toHaveLength(1)
    newer.send(newer.channel.seal(noteFrame('still')))
    await eventually('still', () => coordinator.received.some(({ body }) => body === 'still'))
    newer.raw.socket.destroy()
  })

  it("a host's second connection doesn't replace its open session until it sends a frame", async () => {
    const coordinator = await running.coordinator()
    const linked = await running.openHost(coordinator)
    const silent = await openRawSession(coordinator, linked.host)
    await linked.link.send('note', 'mine', { ack: true })
    expect(coordinator.duplicates).toEqual([])
    silent.raw.socket.destroy()
  })
})
