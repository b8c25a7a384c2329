import { DroverError, k3sUnitOf } from '@drover/protocol'
import { renderCredentialsMarker, renderFileHashes } from '../../core/k3s/install/markers.ts'
import { tokenCaHash, toSecureToken } from '../../core/k3s/install/token.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import { HOST_PATHS, readCredentialsMarker, unitFileOf } from '../../host/read/k3s-markers.ts'
import { waitUntilK3sUp } from './wait-until-up.ts'
import {
  advanceEncryptionKeyRotation,
  runEncryptionStage,
  type StageContext,
} from '../rotation/encryption-keys.ts'
import {
  describeSupervisorResponse,
  earlierTokenFingerprints,
  isCredFilesRejectedError,
  readServerToken,
  removeRejectedCredFiles,
  saveServerToken,
} from './token-list.ts'
import { startK3sIfNeeded } from './start-k3s.ts'
import { removeStagedCas, rotateCa } from '../rotation/rotate-ca.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { FILE_HASHES_PATH, hashOfK3sFile, readFileHashes } from '../../host/read/changed-files.ts'
import { K3S_SERVER_FOLDER } from '../../host/read/datastore.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'

const CONFIG = joinPath(K3S_SERVER_FOLDER, 'cred', 'encryption-config.json')

/**
 * Makes k3s store an encryption config that has no key yet in the datastore. k3s only does so if its local
 * config file doesn't exist, so a file left by an interrupted attempt is removed first.
 */
const storeEmptyConfig = async (host: HostWriter): Promise<void> => {
  const config = await host.files.text(CONFIG)
  if (config?.includes('"keys"') === true) return
  if (config !== null) await host.files.remove(CONFIG)
  const token = await readServerToken(host)
  const response = await host.kube.changeShared({
    path: '/v1-k3s/encrypt/config',
    body: { enable: true },
    token,
  })
  if (response?.status !== 200)
    throw new DroverError('k3s.keys', "k3s doesn't prepare the encryption of Secrets", {
      evidence: describeSupervisorResponse(response),
    })
}

/** Runs stage 1 or 2 of turning on the encryption of Secrets. Stage 2 adds a key and rewrites all Secrets. */
const advanceEncryption = (host: HostWriter, context: StageContext, to: number): Promise<void> =>
  to === 1
    ? storeEmptyConfig(host)
    : runEncryptionStage(host, context, { stage: 'rotate_keys', done: ['reencrypt_finished'] })

/**
 * Replaces one of the files whose hash Drover records. The old and the new hash are both recorded during the
 * write, so that the file never looks changed by hand.
 */
const writeRecordedFile = async (host: HostWriter, path: AbsolutePath, text: string): Promise<void> => {
  const hashes = await readFileHashes(host)
  const record = (texts: readonly string[]): Promise<void> =>
    host.files.write(
      FILE_HASHES_PATH,
      renderFileHashes({ ...hashes, [path]: texts.map((one) => hashOfK3sFile(path, one)) }),
      0o600,
    )
  await record([(await host.files.text(path)) ?? '', text])
  await host.files.write(path, text, 0o600)
  await record([text])
}

type Context = StepContext<'k3s.rotate'>

const UNIT = k3sUnitOf('server')

const hasTargetGeneration = async (host: HostReader, { params: { what, to } }: Context): Promise<boolean> =>
  ((await readCredentialsMarker(host)).held[what] ?? 0) === to

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const mismatch = await checkExpectedClaim(host, context.params)
  if (mismatch !== null) return mismatch
  if (!(await host.files.has(unitFileOf('server')))) return blocked('k3s.start', "this host isn't a server")
  return (await hasTargetGeneration(host, context))
    ? { is: 'satisfied', message: 'it has the new one' }
    : { is: 'needed', message: 'it has the old one' }
}

const writeTokenFile = async (host: HostWriter, { secrets }: Context): Promise<void> => {
  const ca = tokenCaHash((await host.files.text(HOST_PATHS.serverToken)) ?? '')
  await writeRecordedFile(
    host,
    HOST_PATHS.serverToken,
    `${toSecureToken(secrets['server-token'] ?? '', 'server', ca)}\n`,
  )
}

/** True if the datastore already has the new token, but k3s has since been started with the old one. */
const isDatastoreTokenNewer = ({ params }: Context, error: unknown): boolean =>
  params.what === 'server-token' &&
  error instanceof DroverError &&
  error.code === 'k3s.token' &&
  /different token/.test(error.evidence)

/**
 * Waits until k3s is up. Earlier log errors are ignored: k3s retries every few seconds, so a persistent error
 * is logged again.
 */
const waitUntilUp = async (host: HostWriter, context: Context): Promise<void> => {
  const { cursor } = await host.units.log(UNIT, '')
  const { restarts } = await host.units.state(UNIT)
  await waitUntilK3sUp(host, context, { role: 'server', cursor, restarts })
}

const MAX_RECOVERY_ATTEMPTS = 3

/**
 * Waits until k3s is up, repairing what an interrupted rotation left behind. k3s may reject several local
 * credential files, one per start, so each is repaired and the start retried.
 */
const ensureRunning = async (host: HostWriter, context: Context, attempts = 0): Promise<void> => {
  try {
    await waitUntilUp(host, context)
  } catch (error) {
    if (
      attempts >= MAX_RECOVERY_ATTEMPTS ||
      (!isDatastoreTokenNewer(context, error) && !isCredFilesRejectedError(error))
    )
      throw error
    await host.units.stop(UNIT)
    if (isDatastoreTokenNewer(context, error)) await writeTokenFile(host, context)
    await removeRejectedCredFiles(host, error)
    await startK3sIfNeeded(host, { role: 'server', order: context.order.id })
    await ensureRunning(host, context, attempts + 1)
  }
}

/**
 * Switches to the new token, after which k3s starts only with that one. Returns the fingerprints of the
 * earlier tokens.
 */
const replaceToken = async (host: HostWriter, context: Context): Promise<readonly string[]> => {
  const token = context.secrets['server-token'] ?? ''
  const earlier = await earlierTokenFingerprints(host, token)
  await saveServerToken(host, token)
  await writeTokenFile(host, context)
  return earlier
}

/**
 * Rotates a credential that the datastore holds for all servers, and installs it on this server for its next
 * start.
 */
export const k3sRotateStep: StepModule<'k3s.rotate'> = {
  check,
  apply: async (host, context) => {
    const { what, to } = context.params
    await ensureRunning(host, context)
    const earlier =
      what === 'server-token'
        ? await replaceToken(host, context)
        : (await readCredentialsMarker(host)).earlier
    if (what === 'ca') await rotateCa(host, to)
    if (what === 'encryption-keys') await advanceEncryptionKeyRotation(host, context, to)
    if (what === 'encryption') await advanceEncryption(host, context, to)
    // Record the credential's new generation last, because that marks the rotation as complete.
    const { held } = await readCredentialsMarker(host)
    await host.files.write(
      HOST_PATHS.held,
      renderCredentialsMarker({ held: { ...held, [what]: to }, earlier: [...earlier] }),
      0o600,
    )
    await removeStagedCas(host)
    return null
  },
  verify: async (host, context) => {
    if (await hasTargetGeneration(host, context)) return {}
    throw new DroverError('step.tool', `${HOST_PATHS.held} isn't what Drover wrote`)
  },
  undo: 'irreversible',
}
