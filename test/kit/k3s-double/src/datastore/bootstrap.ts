import { createCipheriv, createDecipheriv, createHash, pbkdf2Sync, randomBytes } from 'node:crypto'
import { existsSync, rmSync, statSync, utimesSync } from 'node:fs'
import { bootstrapFailedMessage, K3S_ETCD_LOG } from '../../../etcd-model/k3s-log-messages.ts'
import { readText, writeAtomically } from '../files.ts'
import { FatalError } from '../log.ts'
import { CA_FILES } from '../pki/cluster-pki.ts'
import { pause, type FakeK3sContext } from '../context.ts'
import type { Datastore, DatastoreEntry } from './datastore.ts'

const LOCK_ATTEMPTS = 5

const keyOf = (secret: string): string =>
  `/bootstrap/${createHash('sha256').update(secret).digest('hex').slice(0, 12)}`

const passKey = (secret: string, salt: string): Buffer => pbkdf2Sync(secret, salt, 4096, 32, 'sha1')

/** Encrypts text under a token's secret: `<salt>:<base64 of nonce, ciphertext and tag>`. */
export function encryptBootstrap(secret: string, text: string): string {
  const salt = randomBytes(8).toString('hex')
  const nonce = randomBytes(12)
  const cipher = createCipheriv('aes-256-gcm', passKey(secret, salt), nonce)
  const body = Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()])
  return `${salt}:${body.toString('base64')}`
}

/**
 * Reverses `encryptBootstrap`.
 *
 * @throws if the data was encrypted with another secret
 */
export function decryptBootstrap(secret: string, sealed: string): string {
  const [salt = '', body = ''] = sealed.split(':')
  const bytes = Buffer.from(body, 'base64')
  const decipher = createDecipheriv('aes-256-gcm', passKey(secret, salt), bytes.subarray(0, 12))
  decipher.setAuthTag(bytes.subarray(-16))
  return decipher.update(bytes.subarray(12, -16)).toString() + decipher.final().toString()
}

/** The files in `server/tls` that the bootstrap data contains. */
export const BOOTSTRAP_FILES = [
  ...CA_FILES.flatMap(([file]) => [`${file}.crt`, `${file}.key`]),
  'service.key',
]

/**
 * Serializes the bootstrap files on this server's disk as a map from path in `server/tls` to content. This is
 * what is stored and sent to joining servers.
 */
export const serializeBootstrapFiles = (context: FakeK3sContext): string =>
  JSON.stringify(
    Object.fromEntries(BOOTSTRAP_FILES.map((name) => [name, readText(`${context.paths.tls}/${name}`) ?? ''])),
  )

/** Adds the current time, in seconds, to serialized bootstrap data. */
const withTimestamp = (text: string): string =>
  JSON.stringify({ ...(JSON.parse(text) as object), savedAt: Date.now() / 1000 })

/** By how many seconds a file may be newer than the datastore's copy. */
const MAX_SKEW_S = 3

/**
 * Writes bootstrap data to disk. If the CAs on disk differ or are missing, `server/tls` is deleted first.
 *
 * @throws FatalError if the files on disk are newer
 */
export function restoreBootstrapFiles(context: FakeK3sContext, text: string): void {
  context.log('info', 'Reconciling bootstrap data between datastore and disk')
  const { savedAt = Date.now() / 1000, ...contents } = JSON.parse(text) as { readonly savedAt?: number }
  const files = Object.entries<string>(contents).map(([name, content]) => ({
    path: `${context.paths.tls}/${name}`,
    content,
  }))
  const differing = files.filter(({ path, content }) => readText(path) !== content).map(({ path }) => path)
  if (differing.length === 0) return
  const newer = differing.filter(
    (path) => existsSync(path) && statSync(path).mtimeMs / 1000 >= savedAt + MAX_SKEW_S,
  )
  if (newer.length > 0) throw new FatalError(`${newer.join(', ')} ${K3S_ETCD_LOG.newer}`)
  rmSync(context.paths.tls, { recursive: true, force: true })
  for (const { path, content } of files) {
    writeAtomically(path, content, path.endsWith('.key') ? 0o600 : 0o644)
    utimesSync(path, savedAt, savedAt)
  }
}

/**
 * Rebuilds `server/tls` from the datastore of an initialized server.
 *
 * @throws FatalError if the bootstrap data is missing or was encrypted with another token
 */
export function reconcileBootstrap(
  context: FakeK3sContext,
  found: readonly Pick<DatastoreEntry, 'key' | 'value'>[],
  secret: string,
): void {
  const ours = found.find((entry) => entry.key === keyOf(secret))
  if (ours === undefined && found.length > 0)
    throw new FatalError(bootstrapFailedMessage(`failed to reconcile with local datastore: ${OTHER_TOKEN}`))
  if (ours === undefined || ours.value === '') throw new FatalError(bootstrapFailedMessage(K3S_ETCD_LOG.cut))
  restoreBootstrapFiles(context, decryptBootstrap(secret, ours.value))
}

/**
 * Checks the bootstrap key once. `locked` means that this process took the lock, and `wait` that another
 * holds it.
 */
async function attempt(
  context: FakeK3sContext,
  store: Datastore,
  secret: string,
): Promise<'locked' | 'loaded' | 'wait'> {
  const key = keyOf(secret)
  const found = await store.list('/bootstrap/')
  if (found.length === 0) {
    await store.put(key, '')
    context.log('info', 'Bootstrap key locked for initial create')
    return 'locked'
  }
  const ours = found.find((entry) => entry.key === key)
  if (ours === undefined) throw new FatalError(bootstrapFailedMessage(OTHER_TOKEN))
  if (ours.value === '') return 'wait'
  restoreBootstrapFiles(context, decryptBootstrap(secret, ours.value))
  return 'loaded'
}

const OTHER_TOKEN = 'bootstrap data already found and encrypted with different token'

/**
 * Loads the bootstrap data, or takes the lock to create it. A lock left by an interrupted start is taken over
 * after five polls, `lockWaitMs` apart. With `firstStart: etcd` the start always fails instead.
 */
export async function loadBootstrap(
  context: FakeK3sContext,
  store: Datastore,
  secret: string,
): Promise<'fresh' | 'loaded'> {
  for (let attempts = 1; !context.stopping.aborted; attempts += 1) {
    const outcome = await attempt(context, store, secret)
    if (outcome !== 'wait') return outcome === 'locked' ? 'fresh' : 'loaded'
    if (context.settings.firstStart === 'etcd') {
      throw new FatalError(bootstrapFailedMessage(K3S_ETCD_LOG.cut))
    }
    if (attempts >= LOCK_ATTEMPTS) {
      context.log('info', 'Bootstrap key lock timed out - deleting lock and retrying')
      await store.remove(keyOf(secret))
      attempts = 0
    } else context.log('info', 'Bootstrap key is locked - waiting for data to be populated by another server')
    await pause(context, context.settings.lockWaitMs)
  }
  return 'loaded'
}

/**
 * Saves the CAs encrypted with the token's secret, so the datastore and the token are enough to rebuild
 * `server/tls`.
 */
export async function saveBootstrap(
  context: FakeK3sContext,
  store: Datastore,
  secret: string,
): Promise<void> {
  context.log('info', 'Saving cluster bootstrap data to datastore')
  const stored = await store.get(keyOf(secret))
  if (stored !== undefined && stored.value !== '') {
    context.log('warning', 'Bootstrap key already exists')
    return
  }
  if (stored !== undefined) context.log('info', 'Bootstrap key lock is held')
  await store.put(keyOf(secret), encryptBootstrap(secret, withTimestamp(serializeBootstrapFiles(context))))
}

/** Reads and decrypts the bootstrap data for a token's secret. Returns null if there is none. */
export async function readBootstrap(store: Datastore, secret: string): Promise<string | null> {
  const stored = await store.get(keyOf(secret))
  return stored === undefined || stored.value === '' ? null : decryptBootstrap(secret, stored.value)
}

/** Replaces the stored bootstrap data. Each server writes it to disk at its next start. */
export async function replaceBootstrap(store: Datastore, secret: string, text: string): Promise<void> {
  await store.put(keyOf(secret), encryptBootstrap(secret, withTimestamp(text)))
}

/** Re-encrypts the stored bootstrap data with a new token's secret. */
export async function reencryptBootstrapData(store: Datastore, secret: string, next: string): Promise<void> {
  const stored = await store.get(keyOf(secret))
  if (stored === undefined || secret === next) return
  await store.put(keyOf(next), encryptBootstrap(next, decryptBootstrap(secret, stored.value)))
  await store.remove(keyOf(secret))
}
