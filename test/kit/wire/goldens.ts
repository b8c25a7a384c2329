import {
  createFrameChannel,
  encodeAccept,
  encodeChallenge,
  encodeHello,
  encodeRefuse,
  encodeJsonBytes,
  formatPublicKey,
  sessionIdOf,
  sign,
  signEnrolment,
  signingKeyFromSeed,
  signOrder,
  tokenSigningKey,
  formatToken,
  toBase64Url,
  transcriptHash,
  utf8,
  concatBytes,
  type TokenParts,
} from '@drover/protocol/node'
import { SIGNATURE_DOMAINS } from '@drover/protocol/wire'
import { DEFAULT_HELLO_FACTS } from './identity.ts'

const fill = (byte: number): Uint8Array => new Uint8Array(32).fill(byte)

/** The fixed keys, nonces and times that the golden files are generated from. */
export const GOLDEN_FILE_INPUTS = {
  coordinator: signingKeyFromSeed(fill(0x11)),
  node: signingKeyFromSeed(fill(0x22)),
  token: { kind: 'join', id: 'abcdefgh23', secret: fill(0x33) } as TokenParts,
  sealPub: new Uint8Array(
    Buffer.from('8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a', 'hex'),
  ),
  nonceC: fill(0x44),
  nonceA: fill(0x55),
  pin: `sha256//${'A'.repeat(43)}=`,
  at: 1_700_000_000_000,
}

/** Generates the golden messages of protocol version 1, keyed by name. Binary messages are in hex. */
export const generateGoldenMessages = (): Record<string, Record<string, string>> => {
  const { coordinator, node, token, at } = GOLDEN_FILE_INPUTS
  const nodePub = toBase64Url(node.publicKey)
  const enrolment = signEnrolment({ nodeId: 'h-aaaaaaaaaaaaaaaa', nodePub, serial: 1, at }, coordinator)
  const challenge = encodeChallenge({
    nonceC: toBase64Url(GOLDEN_FILE_INPUTS.nonceC),
    versions: [1],
    coordinatorPub: toBase64Url(coordinator.publicKey),
    bootId: '00000000-0000-4000-8000-00000000c00d',
    serverTime: at,
  })
  const enrol = unsignedHello(token.id, null)
  const resume = unsignedHello(null, enrolment)
  const byNode = (hello: Uint8Array): Uint8Array => sign(SIGNATURE_DOMAINS.helloNode, [hello], node)
  const transcript = transcriptHash(challenge, resume)
  const sessionId = sessionIdOf(transcript)
  const accept = encodeAccept(
    {
      sessionId: toBase64Url(sessionId),
      nodeId: 'h-aaaaaaaaaaaaaaaa',
      state: 'active',
      enrolment,
      endpoints: ['https://10.0.0.5:8443'],
      version: 1,
      epoch: 3,
      limits: { heartbeatMs: 15_000, deadMs: 45_000, controlBody: 65_536, inventoryEveryMs: 10_000 },
      serverTime: at,
      succession: [],
      transcriptHash: toBase64Url(transcript),
    },
    transcript,
    coordinator,
  )
  const refuse = encodeRefuse(
    { code: 'revoked', retryAfterMs: 0, transcriptHash: toBase64Url(transcript) },
    transcript,
    coordinator,
  )
  const hello = concatBytes([
    enrol,
    byNode(enrol),
    sign(SIGNATURE_DOMAINS.helloToken, [enrol], tokenSigningKey(token)),
  ])
  return {
    handshake: {
      challenge: hex(challenge),
      helloEnrol: hex(hello),
      helloResume: hex(concatBytes([resume, byNode(resume)])),
      transcript: hex(transcript),
      sessionId: hex(sessionId),
      accept: hex(accept),
      refuse: hex(refuse),
    },
    frames: frames(sessionId),
    records: {
      enrolmentRecord: enrolment.record,
      enrolmentSignature: enrolment.signature,
      ...signOrder(utf8('{"id":"ord-aaaaaaaaaaaaaaaa","n":1}'), coordinator),
    },
    texts: {
      coordinatorKey: formatPublicKey(coordinator.publicKey),
      joinToken: formatToken(token),
      apiToken: formatToken({ ...token, kind: 'api' }),
    },
  }
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

const unsignedHello = (
  tokenId: string | null,
  enrolment: ReturnType<typeof signEnrolment> | null,
): Uint8Array => {
  const { node, sealPub, nonceC, nonceA, coordinator, pin, at } = GOLDEN_FILE_INPUTS
  const body = encodeJsonBytes({
    ...DEFAULT_HELLO_FACTS,
    versions: [1],
    minVersion: 1,
    coordinatorPinned: toBase64Url(coordinator.publicKey),
    tlsPin: pin,
    enrolment,
    wallTime: at,
  })
  const mode = tokenId === null ? 'resume' : 'enrol'
  return encodeHello({ mode, nodePub: node.publicKey, sealPub, tokenId, nonceC, nonceA }, body)
}

const frames = (sessionId: Uint8Array): Record<string, string> => {
  const { coordinator, node } = GOLDEN_FILE_INPUTS
  const agent = createFrameChannel({ sends: 'a2c', sessionId, key: node, peer: coordinator })
  const hub = createFrameChannel({ sends: 'c2a', sessionId, key: coordinator, peer: node })
  const id = '11111111-1111-4111-8111-111111111111'
  const other = '22222222-2222-4222-8222-222222222222'
  return {
    agentData: hex(
      agent.seal({
        kind: 'data',
        header: { t: 'heartbeat', id },
        body: encodeJsonBytes({ uptimeS: 1, wallTime: GOLDEN_FILE_INPUTS.at, openOrders: 0 }),
      }),
    ),
    agentAck: hex(
      agent.seal({ kind: 'ack', header: { t: 'ack', id: other }, body: encodeJsonBytes({ ids: [id] }) }),
    ),
    agentBye: hex(
      agent.seal({
        kind: 'bye',
        header: { t: 'bye', id: other },
        body: encodeJsonBytes({ code: 'stopping' }),
      }),
    ),
    hubData: hex(
      hub.seal({
        kind: 'data',
        header: { t: 'observe', id, re: other },
        body: encodeJsonBytes({ everyMs: 1_000, forMs: 60_000 }),
      }),
    ),
    hubAck: hex(
      hub.seal({ kind: 'ack', header: { t: 'ack', id: other }, body: encodeJsonBytes({ ids: [id] }) }),
    ),
  }
}
