import {
  chmodSync,
  copyFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateEncryptionKeyPair, toBase64Url } from '@drover/protocol/node'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { openNodeKeys, readNodeKeys } from './node-keys.ts'

describe('openNodeKeys', () => {
  let root: string
  let folder: string
  const path = (name: string): string => join(folder, name)
  const edit = (
    name: string,
    change: (key: { type: string; public: string; secret: string }) => unknown,
  ): void => {
    const key = JSON.parse(readFileSync(path(name), 'utf8')) as {
      type: string
      public: string
      secret: string
    }
    writeFileSync(path(name), JSON.stringify(change(key)))
  }
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'drover-keys-'))
    folder = join(root, 'keys')
  })
  afterEach(() => rmSync(root, { recursive: true }))

  it('generates owner-only keys once and reuses them', () => {
    const made = openNodeKeys(folder)
    expect([
      statSync(folder).mode & 0o777,
      ...readdirSync(folder).map((name) => statSync(path(name)).mode & 0o777),
    ]).toEqual([0o700, 0o600, 0o600])
    const again = openNodeKeys(folder)
    expect(again.node.publicKey).toEqual(made.node.publicKey)
    expect(again.seal).toEqual(made.seal)
    expect(made.node.publicKey).not.toEqual(made.seal.publicKey)
  })

  it('openNodeKeys creates the missing signing key after an interrupted first start', () => {
    const { seal } = openNodeKeys(folder)
    rmSync(path('node.json'))
    writeFileSync(path('node.json.new'), '{"type"')
    expect(openNodeKeys(folder).seal).toEqual(seal)
    expect(readdirSync(folder)).toEqual(['node.json', 'seal.json'])
  })

  it.each<[string, () => void, RegExp]>([
    ['lost', () => rmSync(path('seal.json')), /seal\.json: is missing; a new key/],
    ['empty', () => writeFileSync(path('seal.json'), ''), /seal\.json: is empty; a new key/],
  ])(
    'the host keeps its signing key and regenerates its encryption key when that one is %s',
    (_what, damage, expectedLog) => {
      const { node, seal } = openNodeKeys(folder)
      damage()
      expect(() => readNodeKeys(folder)).toThrow(/seal\.json: is/)
      const lines: string[] = []
      const after = openNodeKeys(folder, (line) => void lines.push(line))
      expect(after.node.publicKey).toEqual(node.publicKey)
      expect(after.seal).not.toEqual(seal)
      expect(lines).toEqual([expect.stringMatching(expectedLog)])
      expect(openNodeKeys(folder).seal).toEqual(after.seal)
    },
  )

  it.each<[string, () => void, RegExp]>([
    [
      'readable by others',
      () => chmodSync(path('node.json'), 0o644),
      /node\.json: has mode 0644; it must be 0600/,
    ],
    [
      'in a folder that others may enter',
      () => chmodSync(folder, 0o755),
      /keys: has mode 0755; it must be 0700/,
    ],
    [
      'next to a stray backup file',
      () => copyFileSync(path('node.json'), path('node.json.bak')),
      /node\.json\.bak: isn't a Drover file/,
    ],
    [
      '31 bytes long',
      () => edit('node.json', (key) => ({ ...key, secret: key.secret.slice(0, -1) })),
      /node\.json: secret/,
    ],
    [
      '64 bytes long',
      () => edit('node.json', (key) => ({ ...key, secret: key.secret.repeat(2) })),
      /node\.json: secret/,
    ],
    [
      'all zero',
      () => edit('node.json', (key) => ({ ...key, secret: toBase64Url(new Uint8Array(32)) })),
      /all zero/,
    ],
    [
      'a pair that does not match',
      () =>
        edit('node.json', (key) => ({ ...key, public: toBase64Url(generateEncryptionKeyPair().publicKey) })),
      /node\.json: the public key doesn't match/,
    ],
    [
      'of the other type',
      () => copyFileSync(path('seal.json'), path('node.json')),
      /has a key of type x25519 instead of ed25519/,
    ],
    [
      'two in one file',
      () => writeFileSync(path('node.json'), readFileSync(path('node.json'), 'utf8').repeat(2)),
      /node\.json: line 2/,
    ],
    ['PEM', () => writeFileSync(path('node.json'), '-----BEGIN PRIVATE KEY-----\n'), /node\.json: line 1: /],
    ['empty', () => writeFileSync(path('node.json'), ''), /node\.json: is empty/],
  ])('openNodeKeys rejects a key file that is %s', (_, damage, reason) => {
    openNodeKeys(folder)
    damage()
    expect(() => openNodeKeys(folder)).toThrow(reason)
  })
})
