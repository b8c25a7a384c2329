import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { generateSigningPair, formatPublicKey } from '@drover/protocol/node'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { readAgentConfig } from './config.ts'

const KEY = formatPublicKey(generateSigningPair().publicKey)
const PIN = `sha256//${'A'.repeat(43)}=`
const GOOD = { urls: ['https://10.0.0.1:8443'], key: KEY, pin: PIN }
const good = JSON.stringify(GOOD)
const configWith = (more: object): string => JSON.stringify({ ...GOOD, ...more })
const asRoot = process.geteuid?.() === 0

describe('readAgentConfig', () => {
  let folder: string
  let path: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'drover-config-'))
    path = join(folder, 'agent.json')
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  it('reads the config file written by the installer', () => {
    writeFileSync(path, `${good}\n`)
    expect(readAgentConfig(path)).toMatchObject({ urls: GOOD.urls, pin: PIN })
    writeFileSync(path, configWith({ releaseBase: 'http://10.0.0.1/releases' }))
    expect(readAgentConfig(path).urls).toEqual(GOOD.urls)
  })

  it.each<[string, string | Uint8Array, RegExp]>([
    ['empty', '', /is empty/],
    ['larger than any configuration', ' '.repeat(20_000), /has 20000 bytes; the limit is 16384/],
    ['binary', new Uint8Array([0x7b, 0, 1, 2]), /binary data/],
    ['not UTF-8', new Uint8Array([0x7b, 0xff, 0xfe, 0x7d]), /isn't UTF-8/],
    ['with a byte order mark', `\uFEFF${good}`, /line 1: starts with a byte order mark/],
    ['with carriage returns', `${good}\r\n`, /carriage returns/],
    ['cut short', good.slice(0, -20), /line 1: isn't valid JSON from here on/],
    ['with a trailing comma', good.replace('}', ',}'), /isn't valid JSON/],
    ['with a comment', `// mine\n${good}`, /line 1: isn't valid JSON/],
    ['with something behind', `${good}\n\n{}`, /line 3: isn't valid JSON/],
    ['with a key twice', good.replace('{', '{"pin":"x",'), /line 1: a key is used twice/],
    ['with __proto__', good.replace('{', '{"__proto__":{},'), /isn't allowed in any file/],
    ['no object', '[]', /expected object/],
    ['with an unknown key', configWith({ ulr: 'x' }), /unknown key "ulr"; did you mean "urls"/],
    [
      'with a key like no other',
      configWith({ certificate: 'x' }),
      /unknown key "certificate"; the valid keys are urls, key, pin/,
    ],
    ['of a version that is not there yet', configWith({ version: 2 }), /unknown key "version"/],
    ['with a wrong type', configWith({ urls: 'https://10.0.0.1:8443' }), /urls: .*expected array/],
    ['without URLs', configWith({ urls: [] }), /urls: /],
    ['with too many URLs', configWith({ urls: Array.from({ length: 17 }, () => 'https://a:1') }), /urls: /],
    [
      'with an URL without TLS',
      configWith({ urls: ['http://10.0.0.1:8443'] }),
      /urls\.0: must be like https/,
    ],
    [
      'with an URL with a path',
      configWith({ urls: ['https://10.0.0.1:8443/x'] }),
      /urls\.0: must be like https/,
    ],
    [
      'with credentials in the URL',
      configWith({ urls: ['https://a@10.0.0.1'] }),
      /urls\.0: must be like https/,
    ],
    ['without a pin', JSON.stringify({ urls: GOOD.urls, key: KEY }), /pin: /],
    ['with a short pin', configWith({ pin: 'sha256//AAAA' }), /pin: /],
    [
      'with a mistyped key',
      configWith({ key: KEY.replace(/.$/, (last) => (last === 'a' ? 'b' : 'a')) }),
      /key: isn't a coordinator's public key/,
    ],
    [
      'with a weak key',
      configWith({ key: formatPublicKey(new Uint8Array(32)) }),
      /key: isn't a coordinator's public key/,
    ],
  ])('readAgentConfig rejects invalid content and names the file in the error: %s', (_, content, reason) => {
    writeFileSync(path, content)
    expect(() => readAgentConfig(path)).toThrow(reason)
    expect(() => readAgentConfig(path)).toThrow(path)
  })

  it.each<[string, () => void, RegExp]>([
    ['missing', () => undefined, /is missing/],
    ['a folder', () => mkdirSync(path), /is a folder/],
    ['a link', () => symlinkSync('/etc/hostname', path), /symbolic link/],
    ['a dangling link', () => symlinkSync('/nowhere', path), /symbolic link/],
    ['a link to itself', () => symlinkSync(path, path), /symbolic link/],
    ['a pipe', () => void execFileSync('mkfifo', [path]), /isn't a regular file/],
    ['under two names', () => (writeFileSync(path, good), linkSync(path, `${path}.two`)), /has 2 hard links/],
    ['writable by its group', () => (writeFileSync(path, good), chmodSync(path, 0o664)), /has mode 0664/],
    ['writable by everybody', () => (writeFileSync(path, good), chmodSync(path, 0o666)), /has mode 0666/],
    [
      'in a folder that others can write to',
      () => (writeFileSync(path, good), chmodSync(folder, 0o777)),
      /folder that others can write to/,
    ],
  ])('rejects a config file that is %s', (_, make, reason) => {
    make()
    expect(() => readAgentConfig(path)).toThrow(reason)
  })

  it('accepts a config file in a sticky directory like /tmp, where other users cannot replace it', () => {
    writeFileSync(path, good)
    chmodSync(folder, 0o1777)
    expect(readAgentConfig(path).pin).toBe(PIN)
  })

  it.skipIf(!asRoot)('rejects a config file or directory owned by another user', () => {
    writeFileSync(path, good)
    chownSync(path, 65_534, 65_534)
    expect(() => readAgentConfig(path)).toThrow(/belongs to user 65534/)
    chownSync(path, 0, 0)
    chownSync(folder, 65_534, 65_534)
    expect(() => readAgentConfig(path)).toThrow(/folder that belongs to user 65534/)
  })

  it('never rewrites an invalid config file', () => {
    writeFileSync(path, '{"urls": oops')
    const before = statSync(path).mtimeMs
    expect(() => readAgentConfig(path)).toThrow(/line 1/)
    expect(statSync(path).mtimeMs).toBe(before)
  })
})
