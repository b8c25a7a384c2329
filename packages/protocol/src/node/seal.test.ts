import { describe, expect, it } from 'vitest'
import nacl from 'tweetnacl'
import { MAX_SEALED_SECRET_BYTES, type SealContext } from '../wire/signed-bytes.ts'
import { fromUtf8, utf8 } from './bytes.ts'
import { generateEncryptionKeyPair } from './keys.ts'
import { decryptAtRest, encryptAtRest, pad, sealSecret, unpad, unsealSecret } from './seal.ts'

const ctx: SealContext = {
  purpose: 'agent-token',
  clusterId: 'prod',
  nodeId: 'h-a',
  orderId: 'ord-1',
  notAfter: 5,
  sealSerial: 1,
}
const host = generateEncryptionKeyPair()

describe('a sealed secret', () => {
  it("an encrypted secret decrypts with the recipient host's key and the same context", async () => {
    const sealed = await sealSecret(utf8('s3cret'), ctx, host.publicKey)
    const opened = await unsealSecret(sealed, ctx, host.secret)
    expect(opened.ok && fromUtf8(opened.secret)).toBe('s3cret')
  })

  it.each(Object.keys(ctx) as (keyof SealContext)[])(
    'decrypting a secret fails when the encryption context has a different %s',
    async (field) => {
      const sealed = await sealSecret(utf8('s3cret'), ctx, host.publicKey)
      const other = { ...ctx, [field]: typeof ctx[field] === 'number' ? 99 : 'other' }
      expect(await unsealSecret(sealed, other, host.secret)).toEqual({ ok: false, reason: 'context' })
    },
  )

  it('decrypting a secret fails with another key or after any byte is changed', async () => {
    const sealed = await sealSecret(utf8('s3cret'), ctx, host.publicKey)
    expect(await unsealSecret(sealed, ctx, generateEncryptionKeyPair().secret)).toEqual({
      ok: false,
      reason: 'not-for-this-key',
    })
    for (const at of [0, 31, 32, 55, 56, 100, sealed.length - 1]) {
      const changed = sealed.map((byte, index) => (index === at ? byte ^ 1 : byte))
      expect((await unsealSecret(changed, ctx, host.secret)).ok).toBe(false)
    }
    expect((await unsealSecret(sealed.subarray(0, 60), ctx, host.secret)).ok).toBe(false)
  })

  it('a sealed secret opens with plain nacl.box and is padded to a multiple of 256 bytes', async () => {
    const sealed = await sealSecret(utf8('s3cret'), ctx, host.publicKey)
    const inside = nacl.box.open(
      sealed.subarray(56),
      sealed.subarray(32, 56),
      sealed.subarray(0, 32),
      host.secret,
    )
    expect(fromUtf8(unpad(inside ?? new Uint8Array()) ?? new Uint8Array())).toContain(
      '"purpose":"agent-token"',
    )
    const longer = await sealSecret(utf8('s3cret, only longer'), ctx, host.publicKey)
    expect(longer.length).toBe(sealed.length)
    expect((sealed.length - 56 - 16) % 256).toBe(0)
    expect(longer.subarray(0, 32)).not.toEqual(sealed.subarray(0, 32))
  })

  it('sealSecret throws for a weak recipient key or an oversized secret', async () => {
    await expect(sealSecret(utf8('x'), ctx, new Uint8Array(32))).rejects.toThrow(RangeError)
    await expect(
      sealSecret(new Uint8Array(MAX_SEALED_SECRET_BYTES + 1), ctx, host.publicKey),
    ).rejects.toThrow(RangeError)
    const largest = await sealSecret(new Uint8Array(MAX_SEALED_SECRET_BYTES).fill(7), ctx, host.publicKey)
    expect((await unsealSecret(largest, ctx, host.secret)).ok).toBe(true)
  })
})

describe('a secret at rest', () => {
  const key = nacl.randomBytes(32)

  it('a secret encrypted for storage decrypts only with the right key and row id', async () => {
    const stored = await encryptAtRest(utf8('token'), 'cluster/prod', key)
    expect(fromUtf8((await decryptAtRest(stored, 'cluster/prod', key)) ?? new Uint8Array())).toBe('token')
    expect(await decryptAtRest(stored, 'cluster/test', key)).toBeNull()
    expect(await decryptAtRest(stored, 'cluster/pro', key)).toBeNull()
    expect(await decryptAtRest(stored, 'cluster/prod', nacl.randomBytes(32))).toBeNull()
    expect(
      await decryptAtRest(
        stored.map((byte, at) => (at === 30 ? byte ^ 1 : byte)),
        'cluster/prod',
        key,
      ),
    ).toBeNull()
    expect(await decryptAtRest(stored.subarray(0, 10), 'cluster/prod', key)).toBeNull()
  })

  it("a stored secret doesn't decrypt under a longer row id that starts with the right one", async () => {
    const stored = await encryptAtRest(utf8('b:token'), 'a', key)
    expect(await decryptAtRest(stored, 'a:b', key)).toBeNull()
  })
})

it('unpad accepts only the exact padding that pad writes', () => {
  for (const length of [0, 1, 251, 252, 253, 600]) {
    const padded = pad(new Uint8Array(length).fill(1))
    expect(padded.length % 256).toBe(0)
    expect(unpad(padded)).toEqual(new Uint8Array(length).fill(1))
  }
  for (const length of [0, 1, 251, 253, 600]) {
    const padded = pad(new Uint8Array(length).fill(1))
    padded[padded.length - 1] = 9
    expect(unpad(padded)).toBeNull()
  }
  expect(unpad(new Uint8Array(255))).toBeNull()
  expect(unpad(new Uint8Array(512))).toBeNull()
  expect(unpad(new Uint8Array(256).fill(255))).toBeNull()
})
