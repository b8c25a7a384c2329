import { afterEach, describe, expect, it, vi } from 'vitest'
import { DEFAULT_HUB_LIMITS } from '../../../packages/coordinator/src/fleet/hub/index.ts'
import { eventually } from '../../kit/wire/eventually.ts'
import { startRawHandshake, noteFrame, openRawSession } from '../../kit/wire/raw-session.ts'
import { openRawSocket, rawFrame } from '../../kit/wire/raw-socket.ts'
import { createWireFixture } from '../../kit/wire/wire-fixture.ts'

// These tests use real sockets on a possibly busy machine. The timeout only guards against hangs.
vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })

const running = createWireFixture()
afterEach(running.stopAll)

const times = { ...DEFAULT_HUB_LIMITS.times, check: 10 }
const slow = { perSecond: 0.001, burst: 0 }

describe('connection timeouts', () => {
  it('the coordinator closes a connection that sends no handshake HELLO in time', async () => {
    const coordinator = await running.coordinator({ policy: { times: { ...times, hello: 40 } } })
    const raw = await openRawSocket(coordinator.port)
    expect(await raw.closed).toBe(4408)
    expect(coordinator.turnedAway).toMatchObject([{ close: 4408, code: null }])
  })

  it('the coordinator closes a connection that sends nothing after the handshake, and opens no session', async () => {
    const coordinator = await running.coordinator({ policy: { times: { ...times, firstFrame: 40 } } })
    const session = await openRawSession(coordinator)
    expect(coordinator.hub.sessions()).toEqual([])
    expect(await session.raw.closed).toBe(4408)
    expect(coordinator.opened).toEqual([])
  })

  it('the coordinator closes a session whose host sends nothing and answers no pings', async () => {
    const coordinator = await running.coordinator({ policy: { times: { ...times, dead: 60 } } })
    const session = await openRawSession(coordinator)
    session.send(session.channel.seal(noteFrame()))
    expect(await session.raw.closed).toBe(4408)
    await eventually('closed', () => coordinator.closed.some(({ nodeId }) => nodeId === session.host.nodeId))
    expect(coordinator.hub.sessions()).toEqual([])
  })
})

describe('limits on unauthenticated peers', () => {
  it('the coordinator allows eight open sockets per address, and more once the address has a session', async () => {
    const coordinator = await running.coordinator()
    const eight = await Promise.all(Array.from({ length: 8 }, async () => openRawSocket(coordinator.port)))
    await Promise.all(eight.map(async ({ answer }) => answer))
    const ninth = await openRawSocket(coordinator.port)
    expect((await ninth.answer).status).toBe(429)
    for (const { socket } of eight) socket.destroy()
    await eventually(
      'place',
      () => coordinator.hub.sessions().length === 0 && eight.every(({ socket }) => socket.destroyed),
    )
    await running.openHost(coordinator)
    const twelve = await Promise.all(Array.from({ length: 12 }, async () => openRawSocket(coordinator.port)))
    const answers = await Promise.all(twelve.map(async ({ answer }) => answer))
    expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([101]))
    for (const { socket } of twelve) socket.destroy()
  })

  it('the coordinator drops a connection that sends too many bytes before its handshake HELLO', async () => {
    const coordinator = await running.coordinator()
    const raw = await openRawSocket(coordinator.port)
    await raw.next()
    raw.write(rawFrame(new Uint8Array(100_000), { claims: 500_000n }))
    expect(await raw.closed).toBe(1006)
    expect(coordinator.turnedAway).toEqual([])
  })

  it('the coordinator rate-limits handshake signature checks per address and globally', async () => {
    for (const signatures of [
      { perAddress: { ...slow, burst: 2 }, all: { ...slow, burst: 9 } },
      { perAddress: { ...slow, burst: 9 }, all: { ...slow, burst: 2 } },
    ]) {
      const coordinator = await running.coordinator({ policy: { signatures } })
      const codes: number[] = []
      for (let round = 0; round < 4; round += 1) {
        const { raw, hello } = await startRawHandshake(coordinator)
        hello[hello.length - 1] = (hello[hello.length - 1] ?? 0) ^ 1
        raw.write(rawFrame(hello))
        codes.push(await raw.closed)
      }
      expect(codes).toEqual([4401, 4401, 4429, 4429])
    }
  })

  it('at its session limit, the coordinator refuses a host as busy without consuming its join token', async () => {
    const coordinator = await running.coordinator({ policy: { maxSessions: 1 } })
    await running.openHost(coordinator)
    const second = running.host(coordinator)
    const refusal = await eventually('refused', () => second.states.find((state) => state.kind === 'waiting'))
    expect(refusal).toMatchObject({ cause: { code: 'refused', refuse: 'busy' } })
    expect(coordinator.registry.asked.enrol).toBe(1)
  })
})

describe('per-host limits', () => {
  it('the coordinator closes a session that exceeds the rate limit for frames or pings', async () => {
    const perNode = { ...DEFAULT_HUB_LIMITS.perNode, frames: { ...slow, burst: 20 } }
    const coordinator = await running.coordinator({ policy: { perNode } })
    for (const flood of ['frames', 'pings']) {
      const session = await openRawSession(coordinator)
      session.send(session.channel.seal(noteFrame()))
      for (let sent = 0; sent < 30; sent += 1) {
        if (flood === 'frames') session.send(session.channel.seal(noteFrame()))
        else session.raw.write(rawFrame(new Uint8Array(), { opcode: 9 }))
      }
      expect(await session.raw.closed).toBe(4429)
    }
  })

  it('log messages over the rate limit are dropped, counted and acknowledged, and the session stays open', async () => {
    const perNode = { ...DEFAULT_HUB_LIMITS.perNode, logBytes: { ...slow, burst: 100 } }
    const coordinator = await running.coordinator({ policy: { perNode, classes: { logs: 'log' } } })
    const linked = await running.openHost(coordinator)
    for (const line of ['a'.repeat(60), 'b'.repeat(60), 'c'.repeat(60)])
      await linked.link.send('logs', { lines: [line] }, { ack: true })
    await linked.link.send('note', 'on', { ack: true })
    expect(coordinator.received.filter(({ t }) => t === 'logs')).toHaveLength(1)
    expect(coordinator.hub.session(linked.host.nodeId)?.droppedLogs()).toBe(2)
  })

  it('the coordinator closes a session that sends too many inventory reports', async () => {
    const perNode = { ...DEFAULT_HUB_LIMITS.perNode, inventory: { ...slow, burst: 2 } }
    const coordinator = await running.coordinator({ policy: { perNode, classes: { note: 'inventory' } } })
    const session = await openRawSession(coordinator)
    for (let sent = 0; sent < 3; sent += 1) session.send(session.channel.seal(noteFrame()))
    expect(await session.raw.closed).toBe(4429)
    expect(coordinator.received.length).toBeLessThanOrEqual(2)
  })

  it("an inventory report that the coordinator requested doesn't count against the rate limit", async () => {
    const perNode = { ...DEFAULT_HUB_LIMITS.perNode, inventory: { ...slow, burst: 1 } }
    const coordinator = await running.coordinator({
      policy: { perNode, classes: { note: 'inventory' }, inventoryRequestTypes: new Set(['ping']) },
    })
    const session = await openRawSession(coordinator)
    for (let sent = 1; sent <= 3; sent += 1) {
      session.send(session.channel.seal(noteFrame()))
      await eventually('taken', () => coordinator.received.length === sent)
      await coordinator.hub.session(session.host.nodeId)?.send('ping', '')
    }
    for (let sent = 0; sent < 2; sent += 1) session.send(session.channel.seal(noteFrame()))
    expect(await session.raw.closed).toBe(4429)
  })

  it('the coordinator closes a session whose send queue overflows because the host stops reading', async () => {
    const coordinator = await running.coordinator({ policy: { sendQueueBytes: 500_000 } })
    const session = await openRawSession(coordinator)
    session.send(session.channel.seal(noteFrame()))
    const open = await eventually('session', () => coordinator.hub.session(session.host.nodeId))
    session.raw.socket.pause()
    const big = 'x'.repeat(60_000)
    const sends = Array.from({ length: 400 }, async () => open.send('ping', big))
    const results = await Promise.allSettled(sends)
    expect(results.some(({ status }) => status === 'rejected')).toBe(true)
    await eventually('closed', () => coordinator.hub.session(session.host.nodeId) === undefined)
  })
})

describe('message handlers', () => {
  it('a failing handler closes the session without an acknowledgement, so the host resends the message', async () => {
    const coordinator = await running.coordinator()
    const session = await openRawSession(coordinator)
    coordinator.gate.wait = async () => Promise.reject(new Error('disk full'))
    session.send(session.channel.seal(noteFrame()))
    expect(await session.raw.closed).toBe(4500)
    expect(coordinator.received).toEqual([])
  })

  it('a slow handler pauses reading, and messages stay in order', async () => {
    const coordinator = await running.coordinator()
    const session = await openRawSession(coordinator)
    const gate = Promise.withResolvers<undefined>()
    coordinator.gate.wait = async () => gate.promise
    for (let sent = 0; sent < 150; sent += 1) session.send(session.channel.seal(noteFrame(sent)))
    await eventually('session', () => coordinator.hub.session(session.host.nodeId))
    expect(coordinator.received).toEqual([])
    gate.resolve(undefined)
    await eventually('all', () => coordinator.received.length === 150)
    expect(coordinator.received.map(({ body }) => body)).toEqual(Array.from({ length: 150 }, (_, at) => at))
    session.raw.socket.destroy()
  })
})
