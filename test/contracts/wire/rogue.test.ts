import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import {
  createFrameChannel,
  encodeAccept,
  encodeChallenge,
  encodeJsonBytes,
  encodeRefuse,
  generateSigningPair,
  parseHandshakeHello,
  sessionIdOf,
  signEnrolment,
  type SigningKey,
  signingKeyFromSeed,
  TLS_PROXY_ADVICE,
  toBase64Url,
  transcriptHash,
} from '@drover/protocol/node'
import { makeCertificate } from '../../../packages/coordinator/src/system/tls-certificate.ts'
import type { LinkState } from '../../../packages/agent/src/link/index.ts'
import { eventually } from '../../kit/wire/eventually.ts'
import { createTestHost, verifyKeyOf } from '../../kit/wire/identity.ts'
import {
  connectTestHost,
  type ConnectedTestHost,
  type TestHostConnectOptions,
} from '../../kit/wire/linked-host.ts'
import { rawFrame } from '../../kit/wire/raw-socket.ts'
import { createTestRegistry } from '../../kit/wire/registry.ts'
import { startImpostor, startRecordingTlsServer, type RogueServer } from '../../kit/wire/rogue.ts'

// These tests use real sockets on a possibly busy machine. The timeout only guards against hangs.
vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })

const certificate = await makeCertificate({ names: ['127.0.0.1'] })
const other = await makeCertificate({ names: ['127.0.0.1'] })
const coordinator = signingKeyFromSeed(generateSigningPair().secret)
const rogueKey = signingKeyFromSeed(generateSigningPair().secret)

const stops: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})
const started = async <R extends RogueServer>(rogue: Promise<R>): Promise<R> => {
  const one = await rogue
  stops.push(one.stop)
  return one
}
const hostAt = (url: string, options: Partial<TestHostConnectOptions> = {}): ConnectedTestHost => {
  const token = createTestRegistry().token()
  const linked = connectTestHost({
    urls: [url],
    pin: certificate.pin,
    coordinatorKey: verifyKeyOf(coordinator),
    token,
    ...options,
  })
  stops.push(linked.link.close)
  return linked
}
const firstWait = async (linked: ConnectedTestHost): Promise<LinkState> =>
  eventually('waiting', () => linked.states.find((state) => state.kind === 'waiting'))

/**
 * Acts as a fake coordinator: presents `key` in its challenge, and replies to the host's HELLO with the
 * result of `answer`.
 */
const answering =
  (key: SigningKey, answer: (socket: WebSocket, transcript: Uint8Array, nodePub: Uint8Array) => Uint8Array) =>
  (socket: WebSocket): void => {
    const challenge = encodeChallenge({
      nonceC: toBase64Url(new Uint8Array(32)),
      versions: [1],
      coordinatorPub: toBase64Url(key.publicKey),
      bootId: 'b',
      serverTime: 1,
    })
    socket.send(challenge)
    socket.once('message', (data: Buffer) => {
      const split = parseHandshakeHello(new Uint8Array(data))
      if (split.ok)
        socket.send(answer(socket, transcriptHash(challenge, split.hello.unsigned), split.hello.nodePub))
    })
  }
const acceptBy =
  (key: SigningKey) =>
  (_socket: WebSocket, transcript: Uint8Array, nodePub: Uint8Array): Uint8Array =>
    encodeAccept(
      {
        sessionId: toBase64Url(sessionIdOf(transcript)),
        nodeId: 'h-x',
        state: 'active',
        enrolment: signEnrolment({ nodeId: 'h-x', nodePub: toBase64Url(nodePub), serial: 1, at: 1 }, key),
        endpoints: [],
        version: 1,
        epoch: 1,
        limits: { heartbeatMs: 1, deadMs: 1, controlBody: 1, inventoryEveryMs: 1 },
        serverTime: 1,
        succession: [],
        transcriptHash: toBase64Url(transcript),
      },
      transcript,
      key,
    )

describe('an impostor coordinator', () => {
  it("a host sends no data to a coordinator whose TLS key doesn't match the pin", async () => {
    const rogue = await started(startRecordingTlsServer(other))
    const linked = hostAt(rogue.url)
    expect(await firstWait(linked)).toMatchObject({
      cause: { code: 'pin-mismatch', detail: `saw ${other.pin}. ${TLS_PROXY_ADVICE}` },
    })
    await eventually(
      'tried again',
      () => linked.states.filter((state) => state.kind === 'waiting').length >= 2,
    )
    expect(rogue.received).toEqual([])
    expect(linked.store).toMatchObject({ accepted: null })
    const trustingHost = hostAt(rogue.url, { pin: other.pin })
    await eventually('request', () =>
      Buffer.concat(rogue.received).toString().startsWith('GET /agent/v1 HTTP/1.1'),
    )
    await trustingHost.link.close()
  })

  it('a host refuses a coordinator with the right TLS key but another signing key', async () => {
    const rogue = await started(startImpostor(certificate, answering(rogueKey, acceptBy(rogueKey))))
    const linked = hostAt(rogue.url)
    expect(await firstWait(linked)).toMatchObject({ cause: { code: 'coordinator-key-mismatch' } })
    await eventually(
      'tried again',
      () => linked.states.filter((state) => state.kind === 'waiting').length >= 2,
    )
    expect(linked.states.every((state) => state.kind !== 'open')).toBe(true)
    expect(linked.store.accepted).toBeNull()
  })

  it('a host doesn\'t believe a "revoked" reply from an impostor coordinator, and retries soon', async () => {
    const refuse = (_socket: WebSocket, transcript: Uint8Array): Uint8Array =>
      encodeRefuse(
        { code: 'revoked', retryAfterMs: 0, transcriptHash: toBase64Url(transcript) },
        transcript,
        rogueKey,
      )
    const rogue = await started(startImpostor(certificate, answering(rogueKey, refuse)))
    const waits: number[] = []
    const linked = hostAt(rogue.url, { times: { retry: (usual) => (waits.push(usual), 10) } })
    expect(await firstWait(linked)).toMatchObject({ cause: { code: 'coordinator-key-mismatch' } })
    expect(waits[0]).toBeLessThanOrEqual(60_000)
  })

  it('a host sends no data to a coordinator that only supports TLS 1.2', async () => {
    const rogue = await started(startRecordingTlsServer(certificate, 'TLSv1.2'))
    const linked = hostAt(rogue.url)
    expect(await firstWait(linked)).toMatchObject({ cause: { code: 'unreachable' } })
    expect(rogue.received).toEqual([])
  })

  it("a host never connects to a coordinator URL that isn't HTTPS", async () => {
    const linked = hostAt('http://127.0.0.1:1')
    expect(await firstWait(linked)).toMatchObject({
      cause: { code: 'unreachable', detail: "isn't an https URL" },
    })
  })
})

describe('an unresponsive coordinator', () => {
  const times = { connect: 150, challenge: 60, accept: 60, heartbeat: 20, dead: 80 }

  it.each([
    ['before the upgrade is answered', async () => startRecordingTlsServer(certificate)],
    ['before CHALLENGE', async () => startImpostor(certificate, () => undefined)],
    [
      'before ACCEPT',
      async () =>
        startImpostor(certificate, (socket) => {
          socket.send(
            encodeChallenge({
              nonceC: toBase64Url(new Uint8Array(32)),
              versions: [1],
              coordinatorPub: toBase64Url(coordinator.publicKey),
              bootId: 'b',
              serverTime: 1,
            }),
          )
        }),
    ],
  ])('the host times out when the coordinator stalls %s', async (_name, start) => {
    const rogue = await started(start())
    const linked = hostAt(rogue.url, { times })
    expect(await firstWait(linked)).toMatchObject({ cause: { code: 'timeout' } })
  })

  it('the host reconnects when an open session goes silent', async () => {
    const rogue = await started(startImpostor(certificate, answering(coordinator, acceptBy(coordinator))))
    const linked = hostAt(rogue.url, { times: { heartbeat: 20, dead: 80 } })
    expect(await firstWait(linked)).toMatchObject({ cause: { code: 'ended', close: 1006 } })
    await eventually('open again', () => linked.states.filter((state) => state.kind === 'open').length >= 2)
  })
})

describe('invalid frames from the coordinator', () => {
  const id = '11111111-1111-4111-8111-111111111111'
  type Channel = ReturnType<typeof createFrameChannel>
  const after = (
    host: ReturnType<typeof createTestHost>,
    speak: (socket: WebSocket, channel: Channel) => void,
  ) =>
    answering(coordinator, (socket, transcript, nodePub) => {
      const channel = createFrameChannel({
        sends: 'c2a',
        sessionId: sessionIdOf(transcript),
        key: coordinator,
        peer: verifyKeyOf(host.node),
      })
      socket.once('message', () => speak(socket, channel))
      return acceptBy(coordinator)(socket, transcript, nodePub)
    })

  it.each([
    ['a masked frame', 1002, (socket) => rawSocketOf(socket).write(rawFrame(new Uint8Array(1)))],
    ['a text message', 4400, (socket) => socket.send('{"t":"ping"}')],
    ['an unsigned message', 4400, (socket) => socket.send(encodeJsonBytes({ t: 'ping' }))],
    [
      'a frame sent twice',
      4401,
      (socket, channel) => {
        const frame = channel.seal({
          kind: 'data',
          header: { t: 'ping', id },
          body: encodeJsonBytes({ n: 1 }),
        })
        socket.send(frame)
        socket.send(frame)
      },
    ],
    [
      'a message of an unknown type',
      4400,
      (socket, channel) =>
        socket.send(channel.seal({ kind: 'data', header: { t: 'exec', id }, body: encodeJsonBytes({}) })),
    ],
    [
      'a body that its schema refuses',
      4400,
      (socket, channel) =>
        socket.send(
          channel.seal({ kind: 'data', header: { t: 'ping', id }, body: encodeJsonBytes({ n: '1' }) }),
        ),
    ],
    [
      'a frame of its own, reflected',
      4401,
      (socket) => {
        socket.once('message', (data: Buffer) => socket.send(data))
      },
    ],
  ] as readonly (readonly [string, number, (socket: WebSocket, channel: Channel) => void])[])(
    'the host closes the session when the coordinator sends %s',
    async (_name, code, speak) => {
      const host = createTestHost()
      const closed: number[] = []
      const rogue = await started(
        startImpostor(certificate, (socket) => {
          socket.on('close', (close) => closed.push(close))
          after(host, speak)(socket)
        }),
      )
      const linked = hostAt(rogue.url, { host, times: { heartbeat: 30 } })
      await eventually('closed', () => closed.length > 0)
      expect(closed[0]).toBe(code)
      expect(linked.messages.length).toBeLessThanOrEqual(1)
    },
  )
})

/** Returns the socket underneath a server-side WebSocket, to write frames that `ws` would never send. */
const rawSocketOf = (socket: WebSocket): Socket => (socket as unknown as { _socket: Socket })._socket
