import { randomBytes, randomUUID } from 'node:crypto'
import {
  createClientHandshake,
  createFrameChannel,
  encodeJsonBytes,
  signEnrolment,
  toBase64Url,
  type HandshakeCredentials,
  type FrameChannel,
  type FrameContent,
} from '@drover/protocol/node'
import type { WireCoordinator } from './wire-coordinator.ts'
import { createTestHost, verifyKeyOf, type TestHost } from './identity.ts'
import { openRawSocket, rawFrame, type RawSocket } from './raw-socket.ts'

/** A manually driven session whose HELLO was accepted and that hasn't sent a frame yet. */
export type RawSession = {
  raw: RawSocket
  host: TestHost
  channel: FrameChannel
  sessionId: Uint8Array
  challenge: Uint8Array
  hello: Uint8Array
  /** Sends bytes as one binary message. */
  send: (bytes: Uint8Array) => void
}

/** Builds the content of a `note` data frame with a new ID. */
export const noteFrame = (body: unknown = 1): FrameContent => ({
  kind: 'data',
  header: { t: 'note', id: randomUUID() },
  body: encodeJsonBytes(body),
})

/** Connects and receives the handshake's CHALLENGE. Returns the HELLO that answers it, without sending it. */
export const startRawHandshake = async (coordinator: WireCoordinator, host: TestHost = createTestHost()) => {
  const raw = await openRawSocket(coordinator.port)
  const challenge = await raw.next()
  const handshake = createClientHandshake({
    node: host.node,
    sealPub: host.sealPub,
    coordinator: verifyKeyOf(coordinator.key),
    entry: recordOf(coordinator, host),
    facts: host.facts,
    tlsPin: coordinator.pin,
    nonceA: new Uint8Array(randomBytes(32)),
    wallTime: 0,
  })
  const step = handshake.receive(challenge)
  if (step.do !== 'send') throw new Error('no hello')
  return { raw, host, challenge, handshake, hello: step.bytes }
}

/** Completes the handshake over a raw socket. */
export const openRawSession = async (coordinator: WireCoordinator, host?: TestHost): Promise<RawSession> => {
  const greeted = await startRawHandshake(coordinator, host)
  const { raw, challenge, handshake, hello } = greeted
  raw.write(rawFrame(hello))
  const step = handshake.receive(await raw.next())
  if (step.do !== 'open') throw new Error(`not accepted: ${step.do}`)
  const { sessionId } = step
  const channel = createFrameChannel({
    sends: 'a2c',
    sessionId,
    key: greeted.host.node,
    peer: verifyKeyOf(coordinator.key),
  })
  const send = (bytes: Uint8Array): void => raw.write(rawFrame(bytes))
  return { raw, host: greeted.host, channel, sessionId, challenge, hello, send }
}

/** Builds the enrolment record that this coordinator would have issued to the host. */
const recordOf = (coordinator: WireCoordinator, host: TestHost): HandshakeCredentials => ({
  mode: 'resume',
  enrolment: signEnrolment(
    { nodeId: host.nodeId, nodePub: toBase64Url(host.node.publicKey), serial: 1, at: 5 },
    coordinator.key,
  ),
})
