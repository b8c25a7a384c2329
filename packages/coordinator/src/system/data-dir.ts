import { chmodSync, existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { createPrivateKey, randomBytes, X509Certificate } from 'node:crypto'
import * as z from 'zod'
import { DroverError, tryParseJson } from '@drover/protocol'
import {
  generateSigningPair,
  signingKeyFromSeed,
  type SigningKey,
  signKeyRotationRecord,
  toBase64Url,
  writeFileDurably,
} from '@drover/protocol/node'
import { type Certificate, makeCertificate } from './tls-certificate.ts'
import { dataFileError } from './data-file-error.ts'

const MirrorSchema = z
  .string()
  .max(512)
  .regex(/^https?:\/\/[^\s?#]+$/)

const UrlSchema = z
  .string()
  .max(256)
  .regex(/^https:\/\/[^\s/?#@]+$/, 'must be https://HOST:PORT')

/** Settings that `drover-coordinator init` writes. */
export const SettingsSchema = z.strictObject({
  version: z.literal(1),
  listen: z.strictObject({ host: z.string(), port: z.int().min(1).max(65_535) }),
  advertise: z.array(UrlSchema).min(1).max(16),
  /**
   * A mirror of the k3s releases, laid out as `<base>/<version>/<file>`. When set, checksums are fetched from
   * it instead of upstream.
   */
  releaseBase: MirrorSchema.optional(),
  /**
   * The server that resolves channels such as `stable` or `1.36`, at `<base>/<channel>`. Defaults to
   * `channels` on the mirror, or upstream without a mirror.
   */
  channelBase: MirrorSchema.optional(),
  /** Networks that may read `/metrics` without a token. */
  metricsFrom: z
    .array(z.union([z.cidrv4(), z.cidrv6()]))
    .max(64)
    .optional(),
})
export type Settings = z.infer<typeof SettingsSchema>

/** The paths of the files and folders in the coordinator's data directory. */
export type DataDir = ReturnType<typeof dataDirAt> & {
  /** DROVER_DATABASE_URL, which takes the place of database.json. It can hold a password. */
  readonly databaseUrl?: string | undefined
}

export const dataDirAt = (root: string) => ({
  root,
  settings: join(root, 'config.json'),
  advertisedInterfaces: join(root, 'advertised-interfaces.json'),
  database: join(root, 'drover.db'),
  removed: join(root, 'removed'),
  sharedRevisions: join(root, 'shared-revisions.json'),
  backups: join(root, 'backups'),
  artifacts: join(root, 'artifacts'),
  releaseCache: join(root, 'release-cache'),
  snapshots: join(root, 'snapshots'),
  volumes: join(root, 'volumes'),
  coordinatorBackups: join(root, 'coordinator-backups'),
  keys: join(root, 'keys'),
  signing: join(root, 'keys', 'coordinator.key'),
  stagedSigning: join(root, 'keys', 'staged.key'),
  nextSigning: join(root, 'keys', 'next.key'),
  kek: join(root, 'keys', 'kek'),
  succession: join(root, 'keys', 'succession'),
  tlsKey: join(root, 'keys', 'tls.key'),
  tlsCertificate: join(root, 'keys', 'tls.crt'),
})

export type CoordinatorKeys = {
  readonly signing: SigningKey
  readonly kek: Uint8Array
  readonly tlsKey: string
  readonly tlsCertificate: string
  readonly pin: string
  /** Signed records in which each earlier signing key names its successor, oldest first. */
  readonly succession: readonly string[]
}

/**
 * Creates the data directory's folders and keys if they are missing, and writes the settings. Existing keys
 * are never replaced.
 */
export const initDataDir = async (home: DataDir, settings: Settings): Promise<void> => {
  for (const folder of [home.root, home.keys, home.backups, home.artifacts]) {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    chmodSync(folder, 0o700)
  }
  const hadDatabase = existsSync(home.database)
  if (hadDatabase && !existsSync(home.kek))
    throw new DroverError(
      'internal',
      `${home.kek} is missing, but there is a database: restore the key file from a backup`,
    )
  // A key that is created below mustn't replace the key that other coordinators share. Clearing the recorded
  // revisions makes this coordinator copy the shared keys from the database again.
  if (existsSync(home.sharedRevisions) && ![home.signing, home.tlsKey].every((file) => existsSync(file)))
    writeFileDurably(home.sharedRevisions, '{}\n')
  if (!existsSync(home.signing)) writeFileDurably(home.signing, generateSigningPair().secret.toHex())
  if (!existsSync(home.kek)) writeFileDurably(home.kek, randomBytes(32).toString('hex'))
  await renewCertificate(home, settings)
  writeFileDurably(home.settings, `${JSON.stringify({ ...preservedSettings(home), ...settings }, null, 2)}\n`)
}

/**
 * Returns the hand-edited settings (mirrors and metrics networks), which survive a repeated `init` unless the
 * file is damaged.
 */
export const preservedSettings = (
  home: DataDir,
): Pick<Settings, 'releaseBase' | 'channelBase' | 'metricsFrom'> => {
  const read = SettingsSchema.safeParse(existsSync(home.settings) ? readSettingsJson(home) : null)
  const { releaseBase, channelBase, metricsFrom } = read.success ? read.data : {}
  return {
    ...(releaseBase === undefined ? {} : { releaseBase }),
    ...(channelBase === undefined ? {} : { channelBase }),
    ...(metricsFrom === undefined ? {} : { metricsFrom }),
  }
}

/** Parses the settings file, returning null if it isn't JSON. Throws if a newer version of Drover wrote it. */
const readSettingsJson = ({ settings }: DataDir): unknown => {
  const found = tryParseJson(readFileSync(settings, 'utf8'))
  const { version } = z
    .looseObject({ version: z.number().catch(0) })
    .catch({ version: 0 })
    .parse(found)
  if (version > 1)
    throw dataFileError(settings, 'was written by a newer version of Drover', 'Install that version again.')
  return found
}

/** Creates a TLS certificate for the advertised addresses, with a new key unless one is given. */
export const createTlsCertificate = (
  { advertise }: Pick<Settings, 'advertise'>,
  keyPem?: string,
): Promise<Certificate> => {
  const hosts = advertise.map((url) => new URL(url).hostname.replaceAll(/[[\]]/g, ''))
  const names = [...new Set([...hosts, 'localhost', '127.0.0.1'])]
  return makeCertificate({ names, ...(keyPem === undefined ? {} : { keyPem }) })
}

/**
 * Writes the key before the certificate. After a crash in between, the next startup regenerates the
 * mismatched certificate.
 */
export const writeTlsFiles = (home: DataDir, { keyPem, certificatePem }: Certificate): void => {
  writeFileDurably(home.tlsKey, keyPem)
  writeFileDurably(home.tlsCertificate, certificatePem)
}

const renewCertificate = async (home: DataDir, settings: Settings): Promise<void> => {
  const keyPem = existsSync(home.tlsKey) ? readFileSync(home.tlsKey, 'utf8') : undefined
  const made = await createTlsCertificate(settings, keyPem)
  if (keyPem === undefined) writeFileDurably(home.tlsKey, made.keyPem)
  writeFileDurably(home.tlsCertificate, made.certificatePem)
}

/** Reads the settings. If they are missing or invalid, the error explains how to fix that. */
export const readSettings = (home: DataDir): Settings => {
  if (!existsSync(home.settings))
    throw new DroverError(
      'resource.unknown',
      "this coordinator isn't set up yet: run `drover-coordinator init --advertise https://ADDRESS:8443`",
    )
  const found = readSettingsJson(home)
  const read = SettingsSchema.safeParse(found)
  if (read.success) return read.data
  const why = found === null ? 'is empty or damaged' : `is wrong: ${z.prettifyError(read.error)}`
  throw dataFileError(
    home.settings,
    why,
    'Set the coordinator up again; its keys and data stay: sudo drover-coordinator init --advertise https://ADDRESS:8443',
  )
}

const RESTORE_KEYS_HINT = 'Restore it from your backup of the keys folder.'

const readSecretFile = (path: string): string => {
  if (!existsSync(path)) throw dataFileError(path, 'is missing', RESTORE_KEYS_HINT)
  const mode = statSync(path).mode & 0o077
  if (mode !== 0) throw new DroverError('internal', `other users can read ${path}: run chmod 600 ${path}`)
  return readFileSync(path, 'utf8').trim()
}

export const read32ByteKey = (path: string): Uint8Array => {
  const text = readSecretFile(path)
  if (!/^[0-9a-f]{64}$/.test(text)) throw dataFileError(path, "isn't a 32-byte key", RESTORE_KEYS_HINT)
  return new Uint8Array(Buffer.from(text, 'hex'))
}

/** Reads the key-encryption key that protects stored secrets. */
export const readKeyEncryptionKey = ({ kek }: DataDir): Uint8Array => read32ByteKey(kek)

/** Reads all keys. Throws if other users can read a key file or if it holds no valid key. */
export const readKeys = async (home: DataDir): Promise<CoordinatorKeys> => {
  const signing = signingKeyFromSeed(read32ByteKey(home.signing))
  const kek = readKeyEncryptionKey(home)
  const tlsKey = readTlsKey(home)
  const succession = readSuccession(home, signing)
  return { signing, kek, tlsKey, succession, ...(await readCertificate(home, tlsKey)) }
}

/**
 * Reads the records in which each old signing key names its successor, up to the current key. A trailing
 * record for another key is dropped: it is left over from an interrupted rotation and was never sent.
 */
const readSuccession = ({ succession }: DataDir, { publicKey }: SigningKey): readonly string[] => {
  const lines = existsSync(succession) ? readFileSync(succession, 'utf8').split('\n') : []
  const records = lines.filter((line) => line !== '')
  return records.slice(0, records.findLastIndex((record) => namesKey(record, publicKey)) + 1)
}

const namesKey = (record: string, publicKey: Uint8Array): boolean =>
  Buffer.from(record, 'base64url').includes(`"key":"${toBase64Url(publicKey)}"`)

/**
 * Replaces the signing key, and has the old key sign a record that names the new key. `serial` is the epoch
 * of the first coordinator start that uses the new key.
 */
export const replaceSigningKey = (
  home: DataDir,
  keys: CoordinatorKeys,
  { seed, serial }: { readonly seed: Uint8Array; readonly serial: number },
): void => {
  const next = signingKeyFromSeed(seed)
  const record = { serial, key: toBase64Url(next.publicKey), pin: keys.pin }
  const records = [...keys.succession, signKeyRotationRecord(record, keys.signing)]
  writeFileDurably(home.succession, `${records.join('\n')}\n`)
  writeFileDurably(home.signing, seed.toHex())
}

const readTlsKey = ({ tlsKey, tlsCertificate }: DataDir): string => {
  const text = readSecretFile(tlsKey)
  try {
    createPrivateKey(text)
    return text
  } catch {
    throw dataFileError(
      tlsKey,
      "isn't a private key",
      `${RESTORE_KEYS_HINT} Without one, delete it and ${tlsCertificate}, run drover-coordinator init --advertise https://ADDRESS:8443 again, and install every host again.`,
    )
  }
}

/**
 * Reads the TLS certificate and its pin. A certificate that is missing, damaged or doesn't match the key is
 * regenerated from the key.
 */
const readCertificate = async (
  home: DataDir,
  tlsKey: string,
): Promise<Pick<CoordinatorKeys, 'tlsCertificate' | 'pin'>> => {
  const { publicKeyPinOf } = await import('./tls-certificate.ts')
  const read = (): Pick<CoordinatorKeys, 'tlsCertificate' | 'pin'> => {
    const tlsCertificate = readFileSync(home.tlsCertificate, 'utf8')
    if (!new X509Certificate(tlsCertificate).checkPrivateKey(createPrivateKey(tlsKey)))
      throw new Error('it belongs to another key')
    return { tlsCertificate, pin: publicKeyPinOf(tlsCertificate) }
  }
  try {
    return read()
  } catch {
    await renewCertificate(home, readSettings(home))
    return read()
  }
}
