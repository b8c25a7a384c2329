import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { SIGNATURE_DOMAINS } from '../wire/domains.ts'
import { fromBase64Url, toBase64Url, utf8 } from './bytes.ts'
import { verifyEnrolment, signEnrolment } from './enrolment.ts'
import { verifySignedOrder, signOrder } from './order.ts'
import { sign, signingKeyFromSeed } from './sign.ts'

const coordinator = signingKeyFromSeed(new Uint8Array(32).fill(1))
const stranger = signingKeyFromSeed(new Uint8Array(32).fill(2))
const schema = z.strictObject({ id: z.string(), n: z.int() })

describe('a signed order', () => {
  const bytes = utf8('{"id":"ord-1","n":1}')
  const signed = signOrder(bytes, coordinator)

  it('verifySignedOrder returns the parsed content and the exact bytes that were signed', () => {
    const opened = verifySignedOrder(signed, coordinator, schema)
    expect(opened).toMatchObject({ ok: true, order: { id: 'ord-1', n: 1 } })
    expect(opened.ok && opened.bytes).toEqual(bytes)
  })

  it('verifySignedOrder rejects the wrong key, changed bytes and a signature for another purpose', () => {
    expect(verifySignedOrder(signed, stranger, schema)).toEqual({ ok: false, reason: 'signature' })
    const respaced = { ...signed, order: toBase64Url(utf8('{"id":"ord-1", "n":1}')) }
    expect(verifySignedOrder(respaced, coordinator, schema)).toEqual({ ok: false, reason: 'signature' })
    const elsewhere = {
      ...signed,
      signature: toBase64Url(sign(SIGNATURE_DOMAINS.grant, [bytes], coordinator)),
    }
    expect(verifySignedOrder(elsewhere, coordinator, schema)).toEqual({ ok: false, reason: 'signature' })
  })

  it('verifySignedOrder rejects non-canonical base64url and JSON with duplicate keys', () => {
    const last = signed.signature.slice(-1)
    const loose = signed.signature.slice(0, -1) + String.fromCharCode(last.charCodeAt(0) + 1)
    expect(verifySignedOrder({ ...signed, signature: loose }, coordinator, schema)).toEqual({
      ok: false,
      reason: 'encoding',
    })
    const twice = signOrder(utf8('{"id":"a","n":1,"n":2}'), coordinator)
    expect(verifySignedOrder(twice, coordinator, schema)).toEqual({ ok: false, reason: 'content' })
  })
})

describe('an enrolment record', () => {
  const record = { nodeId: 'h-a', nodePub: toBase64Url(stranger.publicKey), serial: 1, at: 1_700_000_000_000 }

  it("a host's enrolment record is signed deterministically and verifies only with the signer's key", () => {
    const signed = signEnrolment(record, coordinator)
    const turned = { at: record.at, serial: record.serial, nodePub: record.nodePub, nodeId: record.nodeId }
    expect(signEnrolment(turned, coordinator)).toEqual(signed)
    expect(verifyEnrolment(signed, coordinator)).toEqual(record)
    expect(verifyEnrolment(signed, stranger)).toBeNull()
  })

  it('verifyEnrolment rejects a record with a flipped bit or an extra field', () => {
    const signed = signEnrolment(record, coordinator)
    const bytes = fromBase64Url(signed.record) ?? new Uint8Array()
    bytes[12] = (bytes[12] ?? 0) ^ 1
    expect(verifyEnrolment({ ...signed, record: toBase64Url(bytes) }, coordinator)).toBeNull()
    const more = utf8(JSON.stringify({ ...record, role: 'admin' }))
    const forged = {
      record: toBase64Url(more),
      signature: toBase64Url(sign(SIGNATURE_DOMAINS.enrolment, [more], coordinator)),
    }
    expect(verifyEnrolment(forged, coordinator)).toBeNull()
  })
})
