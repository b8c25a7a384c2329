import { existsSync, mkdirSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { shellQuote } from '@drover/protocol'
import { type KeyRotation, keyRotationsSchema, MAX_KEY_ROTATIONS } from '@drover/protocol/agent-update'
import {
  createFileDurably,
  followKeyRotations,
  formatReleaseKey,
  formatReleaseSecret,
  generateSigningPair,
  parseReleaseSecret,
  type SigningKey,
  signingKeyFromSeed,
  signKeyRotation,
  writeFileDurably,
} from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'
import { envValue, mainProfilePath } from '../client/contexts.ts'
import { readTextFile } from '../input/read-text.ts'

/** The operator's release key. `rotations` is the signed chain from earlier keys to this one. */
export type ReleaseKey = {
  readonly path: string
  readonly publicKey: string
  readonly signing: SigningKey
  readonly rotations: KeyRotation[]
}

const MAX_FILE_BYTES = 65_536

/** Returns $DROVER_RELEASE_KEY_FILE, or `release-key` beside the profile. All contexts share it. */
export const releaseKeyPath = (): string =>
  envValue('DROVER_RELEASE_KEY_FILE') ?? join(dirname(mainProfilePath()), 'release-key')

const fileText = (seed: Uint8Array, rotations: readonly KeyRotation[]): string =>
  [
    '# Drover release key. Hosts run as root whatever it signs: keep it secret, and away from the coordinator.',
    `# public key: ${formatReleaseKey(signingKeyFromSeed(seed))}`,
    formatReleaseSecret(seed),
    ...rotations.map(({ from, to, signature }) => `rotation ${from} ${to} ${signature}`),
    '',
  ].join('\n')

/** Reads words instead of lines, so that a key survives a password manager or an editor. */
const parseKeyFile = (path: string, text: string): ReleaseKey | null => {
  const secrets = new Set(text.match(/drvrs1_\w+/g))
  const seed = secrets.size === 1 ? parseReleaseSecret([...secrets].join('')) : null
  const found = [...text.matchAll(/rotation\s+(\S+)\s+(\S+)\s+(\S+)/g)]
  const rotations = keyRotationsSchema().safeParse(
    found.map(([, from, to, signature]) => ({ from, to, signature })),
  )
  if (seed === null || !rotations.success) return null
  const signing = signingKeyFromSeed(seed)
  const publicKey = formatReleaseKey(signing)
  const isChain = rotations.data.every(({ from }) => followKeyRotations(from, rotations.data) === publicKey)
  return isChain ? { path, publicKey, signing, rotations: rotations.data } : null
}

/** Returns null if there is no key. Throws if its file is damaged, or other users can read it. */
export const readReleaseKey = (): ReleaseKey | null => {
  const path = releaseKeyPath()
  if (!existsSync(path)) return null
  const stats = statSync(path)
  const isReadable = stats.isFile() && stats.size <= MAX_FILE_BYTES
  if (isReadable && (stats.mode & 0o077) !== 0)
    throw new CliError(1, `other users can read the release key ${path}`, {
      remedy: `Run: chmod 600 ${shellQuote(path)}`,
    })
  const key = isReadable ? parseKeyFile(path, readTextFile(path)) : null
  if (key !== null) return key
  throw new CliError(1, `${path} isn't a release key, or is damaged`, {
    remedy:
      'Restore it from your copy. If the key is lost, move this file away and run: drover release-key create',
  })
}

export const requireReleaseKey = (): ReleaseKey => {
  const key = readReleaseKey()
  if (key !== null) return key
  throw new CliError(1, `there is no release key at ${releaseKeyPath()}`, {
    remedy:
      'Copy yours there, or set DROVER_RELEASE_KEY_FILE to its path. If you have none yet: drover release-key create',
  })
}

export const createReleaseKey = (): ReleaseKey => {
  const path = releaseKeyPath()
  if (existsSync(path))
    throw new CliError(1, `${path} already exists, and a release key is never overwritten`, {
      remedy: 'To see it: drover release-key show. To replace it on all hosts: drover release-key rotate',
    })
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  createFileDurably(path, fileText(generateSigningPair().secret, []), 0o600)
  return requireReleaseKey()
}

/** Replaces the key with a successor that it signs. The old file is kept under the returned name. */
export const rotateReleaseKey = (old: ReleaseKey): { readonly key: ReleaseKey; readonly oldPath: string } => {
  const oldPath = `${old.path}.${old.publicKey.slice('drvr1_'.length, 14)}.old`
  if (!existsSync(oldPath)) createFileDurably(oldPath, readTextFile(old.path), 0o600)
  const seed = generateSigningPair().secret
  const rotation = signKeyRotation(old.signing, formatReleaseKey(signingKeyFromSeed(seed)))
  writeFileDurably(old.path, fileText(seed, [...old.rotations, rotation].slice(-MAX_KEY_ROTATIONS)), 0o600)
  return { key: requireReleaseKey(), oldPath }
}
