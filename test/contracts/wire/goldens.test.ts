import { readFileSync, writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import {
  createFrameChannel,
  verifyEnrolment,
  unsealSecret,
  parsePublicKey,
  parseToken,
  readHandshakeReply,
  readChallenge,
  parseHandshakeHello,
  transcriptHash,
  type VerifyKey,
} from '@drover/protocol/node'
import { GOLDEN_FILE_INPUTS, generateGoldenMessages } from '../../kit/wire/goldens.ts'
import { verifyKeyOf } from '../../kit/wire/identity.ts'

const folder = new URL('../../fixtures/wire/v1/', import.meta.url)
const generated = generateGoldenMessages()
// DROVER_UPDATE_GOLDENS=1 rewrites the golden files. Version 1 is deployed, so any difference affects
// existing installations.
if (process.env['DROVER_UPDATE_GOLDENS'] === '1') {
  for (const [name, golden] of Object.entries(generated))
    writeFileSync(new URL(`${name}.json`, folder), `${JSON.stringify(golden, null, 2)}\n`)
}
const stored = (name: string): Record<string, string> =>
  JSON.parse(readFileSync(new URL(`${name}.json`, folder), 'utf8')) as Record<string, string>
const bytes = (name: string, field: string): Uint8Array =>
  new Uint8Array(Buffer.from(stored(name)[field] ?? '', 'hex'))
const coordinator: VerifyKey = verifyKeyOf(GOLDEN_FILE_INPUTS.coordinator)

describe('wire protocol version 1', () => {
  it.each(Object.keys(generated))('%s is encoded exactly as in the golden file', (name) => {
    expect(generated[name]).toEqual(stored(name))
  })

  it('the golden handshake parses and its transcript verifies', () => {
    expect(readChallenge(bytes('handshake', 'challenge'))).toMatchObject({
      ok: true,
      value: { versions: [1], serverTime: GOLDEN_FILE_INPUTS.at },
    })
    expect(parseHandshakeHello(bytes('handshake', 'helloEnrol'))).toMatchObject({
      ok: true,
      hello: { mode: 'enrol', tokenId: 'abcdefgh23' },
    })
    const resume = parseHandshakeHello(bytes('handshake', 'helloResume'))
    const unsigned = resume.ok ? resume.hello.unsigned : new Uint8Array()
    const transcript = transcriptHash(bytes('handshake', 'challenge'), unsigned)
    expect(transcript).toEqual(bytes('handshake', 'transcript'))
    expect(readHandshakeReply(bytes('handshake', 'accept'), transcript, coordinator)).toMatchObject({
      kind: 'accept',
      accept: { epoch: 3 },
    })
    expect(readHandshakeReply(bytes('handshake', 'refuse'), transcript, coordinator)).toMatchObject({
      kind: 'refuse',
      refuse: { code: 'revoked' },
    })
  })

  it('the golden frames are accepted in order by the receiving side', () => {
    const sessionId = bytes('handshake', 'sessionId')
    const hub = createFrameChannel({
      sends: 'c2a',
      sessionId,
      key: GOLDEN_FILE_INPUTS.coordinator,
      peer: verifyKeyOf(GOLDEN_FILE_INPUTS.node),
    })
    const host = createFrameChannel({
      sends: 'a2c',
      sessionId,
      key: GOLDEN_FILE_INPUTS.node,
      peer: coordinator,
    })
    const kinds = ['agentData', 'agentAck', 'agentBye'].map((field) => hub.open(bytes('frames', field)))
    expect(kinds).toMatchObject([
      { frame: { kind: 'data' } },
      { frame: { kind: 'ack' } },
      { frame: { kind: 'bye' } },
    ])
    expect(['hubData', 'hubAck'].map((field) => host.open(bytes('frames', field)).ok)).toEqual([true, true])
  })

  it('the golden enrolment record, coordinator public key and join token still parse', () => {
    const { enrolmentRecord: record = '', enrolmentSignature: signature = '' } = stored('records')
    expect(verifyEnrolment({ record, signature }, coordinator)).toMatchObject({
      serial: 1,
      at: GOLDEN_FILE_INPUTS.at,
    })
    expect(parsePublicKey(stored('texts')['coordinatorKey'] ?? '')).toEqual(
      GOLDEN_FILE_INPUTS.coordinator.publicKey,
    )
    expect(parseToken('join', stored('texts')['joinToken'] ?? '')).toEqual({
      ok: true,
      token: GOLDEN_FILE_INPUTS.token,
    })
  })

  it('the golden sealed secret still decrypts', async () => {
    const ctx = {
      purpose: 'agent-token',
      clusterId: 'prod',
      nodeId: 'h-a',
      orderId: 'ord-a',
      notAfter: GOLDEN_FILE_INPUTS.at,
      sealSerial: 1,
    }
    const secretKey = new Uint8Array(Buffer.from(stored('sealed')['secretKey'] ?? '', 'hex'))
    const opened = await unsealSecret(bytes('sealed', 'blob'), ctx, secretKey)
    expect(opened.ok && Buffer.from(opened.secret).toString()).toBe('golden secret')
  })
})
