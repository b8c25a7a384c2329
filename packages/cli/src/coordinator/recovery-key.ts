// The recovery key opens every backup, also future ones, so it never leaves this process.
import { createHash } from 'node:crypto'
import { statSync } from 'node:fs'
import type { BackupManifest, SignedManifest } from '@drover/protocol/backups'
import {
  findAgeIdentities,
  findCoordinatorKeys,
  formatPublicKey,
  generateSigningPair,
  signingKeyFromSeed,
  signManifest,
  type VerifyKey,
} from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'
import type { Session } from '../up/session.ts'
import { decodeInput, readTextFile } from '../input/read-text.ts'

const MAX_KEY_BYTES = 65_536

/** `coordinatorKeys` is empty if the user kept only the key's secret line, without the comments. */
export type RecoveryKey = {
  readonly identities: readonly string[]
  readonly recipients: readonly string[]
  readonly coordinatorKeys: readonly VerifyKey[]
}

const readKeyText = async ({ progress }: Session, file: string | undefined): Promise<string> => {
  if (file !== undefined && file !== '-') {
    const stats = statSync(file)
    const isReadable = stats.isFIFO() || (stats.isFile() && stats.size <= MAX_KEY_BYTES)
    return isReadable ? readTextFile(file) : ''
  }
  progress.pause()
  return decodeInput(
    await progress.io.readSecret("Paste the recovery key (it isn't shown): ").finally(progress.resume),
    'standard input',
  )
}

/** Reads the recovery key from a file, the terminal or standard input. */
export const readRecoveryKey = async (session: Session, file: string | undefined): Promise<RecoveryKey> => {
  const text = await readKeyText(session, file)
  const identities = findAgeIdentities(text)
  const remedy =
    'Nothing was changed. Paste the key that drover up showed, or name its file with --recovery-key-file FILE.'
  if (identities.length === 0)
    throw new CliError(2, "this isn't a recovery key: no line starts with AGE-SECRET-KEY-1", { remedy })
  const { identityToRecipient } = await import('age-encryption')
  const recipients = await Promise.all(identities.map(identityToRecipient)).catch(() => {
    throw new CliError(1, 'the recovery key is mistyped or incomplete: its checksum is wrong', { remedy })
  })
  return { identities, recipients, coordinatorKeys: findCoordinatorKeys(text) }
}

/** A backup that is encrypted and signed with keys that are used for nothing else. */
export type OneTimeBackup = SignedManifest & {
  readonly archive: Uint8Array
  /** The one-time key that the host gets instead of the recovery key. */
  readonly key: string
}

/**
 * Decrypts an archive in memory, and encrypts it to a new key. The result is an ordinary backup, so every
 * release's `drover-coordinator restore` accepts it. Returns null if the archive can't be decrypted.
 */
export const reencryptBackup = async (
  manifest: BackupManifest,
  original: Uint8Array,
  { identities }: RecoveryKey,
): Promise<OneTimeBackup | null> => {
  const age = await import('age-encryption')
  const decrypter = new age.Decrypter()
  for (const identity of identities) decrypter.addIdentity(identity)
  const plain = await decrypter.decrypt(original).catch(() => null)
  if (plain === null) return null
  const identity = await age.generateX25519Identity()
  const recipient = await age.identityToRecipient(identity)
  const encrypter = new age.Encrypter()
  encrypter.addRecipient(recipient)
  const archive = await encrypter.encrypt(plain)
  const sha256 = createHash('sha256').update(archive).digest('hex')
  const id = manifest.id.replace(/-.*/, `-${sha256.slice(0, 12)}`)
  const signing = signingKeyFromSeed(generateSigningPair().secret)
  const signed = signManifest(
    { ...manifest, id, bytes: archive.length, sha256, recipients: [recipient] },
    { signing, succession: [] },
  )
  return { ...signed, archive, key: `${formatPublicKey(signing.publicKey)} ${identity}` }
}

const parseKeyFile = (text: string): string => {
  if (!/AGE-SECRET-KEY-1/i.test(text)) return text
  throw new CliError(2, '--recovery-key-file takes a file, because other users can see arguments', {
    remedy: 'Leave it out, and paste the key when asked.',
  })
}

export const RECOVERY_KEY_OPTION = [
  '--recovery-key-file <file>',
  'read the recovery key from this file instead of asking',
  parseKeyFile,
] as const
