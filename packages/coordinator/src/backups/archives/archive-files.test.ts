import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { Decrypter, Encrypter, generateIdentity, identityToRecipient } from 'age-encryption'
import { afterAll, describe, expect, it } from 'vitest'
import { signKeyRotationRecord, toBase64Url, toVerifyKey } from '@drover/protocol/node'
import { newManifestKeys, writeTestArchive } from '@drover/test/kit/coordinator/archives.ts'
import { decryptAge, encryptAge } from './age.ts'
import { readArchive, saveArchive } from './archive-files.ts'
import { coordinatorAgeIdentity } from './archive-keys.ts'
import { verifyManifest, verifyOwnManifest } from './signed-manifest.ts'

const root = mkdtempSync(join(tmpdir(), 'archives-'))
afterAll(() => rmSync(root, { recursive: true }))
const keys = newManifestKeys()
const identity = await generateIdentity()
const recipient = await identityToRecipient(identity)
const data = randomBytes(200_000)
const archive = await writeTestArchive(root, keys, { data, recipients: [recipient] })
const bytes = readFileSync(archive.path)
const streamOf = (content: Uint8Array) => Readable.from([content.subarray(0, 77), content.subarray(77)])

const open = async (content: Uint8Array, key = identity) => {
  const files: Record<string, Buffer> = {}
  for await (const file of readArchive(streamOf(content), archive.manifest, [key]))
    files[file.path] = await buffer(Readable.from(file.data))
  return files
}

describe('the age payload', () => {
  it.each([0, 1, 65_535, 65_536, 65_537, 131_072])('of %i bytes matches the library', async (size) => {
    const plain = randomBytes(size)
    const decrypter = new Decrypter()
    const encrypter = new Encrypter()
    decrypter.addIdentity(identity)
    encrypter.addRecipient(recipient)
    const ours = await buffer(encryptAge(streamOf(plain), [recipient]))
    expect(plain.equals(await decrypter.decrypt(ours))).toBe(true)
    const theirs = await encrypter.encrypt(plain)
    expect(plain.equals(await buffer(decryptAge(streamOf(theirs), [identity])))).toBe(true)
  })

  it('is rejected if it was cut between two chunks', async () => {
    const encrypted = await buffer(encryptAge(streamOf(randomBytes(65_537)), [recipient]))
    await expect(buffer(decryptAge(streamOf(encrypted.subarray(0, -17)), [identity]))).rejects.toThrow(
      'changed or truncated',
    )
  })
})

describe('an archive', () => {
  it.skipIf(spawnSync('age', ['--version']).status !== 0)('opens with age and tar alone', () => {
    writeFileSync(join(root, 'key'), `${identity}\n`)
    const tar = execFileSync('age', ['-d', '-i', join(root, 'key'), archive.path])
    expect(execFileSync('tar', ['-xO', 'state.db'], { input: tar }).equals(data)).toBe(true)
  })

  it("opens with the recovery key and the coordinator's key, and no other", async () => {
    expect((await open(bytes))['state.db']?.equals(data)).toBe(true)
    expect(String((await open(bytes, coordinatorAgeIdentity(keys.kek)))['token'])).toBe('secret\n')
    await expect(open(bytes, await generateIdentity())).rejects.toMatchObject({ code: 'backup.key' })
  })

  const flipped = Buffer.from(bytes)
  flipped.writeUInt8(flipped.readUInt8(100_000) ^ 1, 100_000)
  it.each([
    ['truncated', () => bytes.subarray(0, 150_000)],
    ['bit-flipped', () => flipped],
    [
      'swapped for another of the same size',
      async () => readFileSync((await writeTestArchive(root, keys, { data, recipients: [recipient] })).path),
    ],
  ])('that is %s is neither read nor saved', async (name, content) => {
    const bad = await content()
    await expect(open(bad)).rejects.toMatchObject({ code: 'copy.damaged' })
    await expect(saveArchive(join(root, name), archive, streamOf(bad))).rejects.toThrow('the backup')
    expect(readdirSync(join(root, name))).toEqual([])
  })
})

describe('a manifest', () => {
  const pinOf = ({ signing }: typeof keys) => [toVerifyKey(signing.publicKey) ?? []].flat()

  it('is rejected if it was edited or another coordinator signed it', () => {
    expect(verifyManifest(archive.text, pinOf(keys)).manifest).toEqual(archive.manifest)
    expect(() => verifyManifest(archive.text.replace('"epoch":1', '"epoch":2'), pinOf(keys))).toThrow(
      'changed',
    )
    expect(() => verifyManifest(archive.text, pinOf(newManifestKeys()))).toThrow('another coordinator')
    expect(() => verifyOwnManifest(archive.text, { ...newManifestKeys(), kek: keys.kek })).toThrow('another')
  })

  it('stays valid across a rotation of the signing key', async () => {
    const { signing } = newManifestKeys()
    const record = { serial: 2, key: toBase64Url(signing.publicKey), pin: `sha256//${'A'.repeat(43)}=` }
    const rotated = { ...keys, signing, succession: [signKeyRotationRecord(record, keys.signing)] }
    const later = await writeTestArchive(root, rotated)
    expect(verifyManifest(later.text, pinOf(keys)).manifest).toEqual(later.manifest)
    expect(verifyOwnManifest(archive.text, rotated).manifest).toEqual(archive.manifest)
  })
})
