import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readlinkSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { isatty } from 'node:tty'
import { ReleaseError } from './release-error.ts'
import { runTool } from './run-tool.ts'

/** The name of the public key among the published files. */
export const PUBLIC_KEY_FILE = 'drover-signing-key.asc'

export const CREATE_KEY_HINT = `To create a key and sign with it:
  gpg --quick-generate-key 'Drover releases' rsa4096 sign never
  npm run release -- --key 'Drover releases'`

export interface SignerOptions {
  /** A key in the user's keyring (ID, fingerprint or name), or a file with an exported secret key. */
  readonly key: string
  /** Without it, gpg asks for the passphrase if the key has one. */
  readonly passphraseFile?: string | undefined
  /** The release's time, in seconds since the epoch. */
  readonly time: number
}

/** Signs with the operator's gpg key. The same input gives the same signature. */
export interface Signer extends Disposable {
  readonly fingerprint: string
  /** The public key, ASCII-armoured. */
  readonly publicKey: string
  /** The options and environment for a tool that starts gpg itself. */
  readonly gpgOptions: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly clearSign: (text: string) => string
  readonly detachSign: (text: string) => string
}

type Keyring = Disposable & { readonly env: Readonly<Record<string, string>>; readonly names: string[] }

/** Opens the key and makes one signature, so that a wrong key or passphrase fails before the build. */
export const openSigner = ({ key, passphraseFile, time }: SignerOptions): Signer => {
  const keyring = existsSync(key) ? importKeyFile(key) : ownKeyring(key)
  try {
    const { fingerprint, created } = findSigningKey(key, keyring)
    const env = { ...terminalForPinentry(), ...keyring.env }
    const gpgOptions = [
      '--batch',
      '--digest-algo=SHA256',
      // gpg refuses a signature that is older than its key. The `!` stops the clock.
      `--faked-system-time=${String(Math.max(time, created))}!`,
      ...(passphraseFile === undefined
        ? []
        : ['--pinentry-mode=loopback', `--passphrase-file=${resolve(passphraseFile)}`]),
    ]
    const gpg = (args: readonly string[], input = ''): string =>
      runTool(['gpg', '--no-options', '--armor', ...gpgOptions, ...args], { env, input })
    const detachSign = (text: string): string => gpg(['--local-user', fingerprint, '--detach-sign'], text)
    trySigning(key, detachSign)
    return {
      fingerprint,
      publicKey: gpg(['--export-options=export-minimal', '--export', fingerprint]),
      gpgOptions,
      env,
      clearSign: (text) => gpg(['--local-user', fingerprint, '--clearsign'], text),
      detachSign,
      [Symbol.dispose]: () => keyring[Symbol.dispose](),
    }
  } catch (error) {
    keyring[Symbol.dispose]()
    throw error
  }
}

const ownKeyring = (key: string): Keyring => ({ env: {}, names: [key], [Symbol.dispose]: () => undefined })

/** Imports the key into a temporary keyring, which only this user can read and which is deleted afterwards. */
const importKeyFile = (file: string): Keyring => {
  const home = mkdtempSync(join(tmpdir(), 'drover-gpg-'))
  const env = { ...process.env, GNUPGHOME: home }
  const remove = (): void => {
    process.off('exit', remove)
    spawnSync('gpgconf', ['--kill', 'gpg-agent'], { env })
    rmSync(home, { recursive: true, force: true })
  }
  process.on('exit', remove)
  // A file that can't be imported leaves the keyring empty, and is reported as holding no secret key.
  spawnSync('gpg', ['--batch', '--import', '--', file], { env })
  return { env: { GNUPGHOME: home }, names: [], [Symbol.dispose]: remove }
}

/**
 * `created` is the newest date in the key, its subkeys and its user IDs. See gpg's doc/DETAILS for the
 * fields.
 */
const findSigningKey = (key: string, { env, names }: Keyring): { fingerprint: string; created: number } => {
  const { stdout } = spawnSync('gpg', ['--batch', '--with-colons', '--list-secret-keys', '--', ...names], {
    env: { ...process.env, ...env },
    encoding: 'utf8',
  })
  const records = stdout.split('\n').map((line) => line.split(':'))
  const [primary, ...others] = records.filter(([type]) => type === 'sec')
  if (primary === undefined) throw new ReleaseError(describeMissingKey(key, names.length === 0))
  if (others.length > 0)
    throw new ReleaseError(
      `${key} matches ${String(others.length + 1)} secret keys. Pass the fingerprint of one to --key; to list them: gpg --list-secret-keys`,
    )
  // Signatures are backdated, so gpg itself wouldn't notice that the key has expired since.
  if (primary[11]?.includes('S') !== true)
    throw new ReleaseError(
      `the key ${key} can't sign: it has expired, is revoked, or is only for encryption. ${CREATE_KEY_HINT}`,
    )
  const dated = records.filter(([type = '']) => ['sec', 'ssb', 'uid'].includes(type))
  return {
    fingerprint: records.find(([type]) => type === 'fpr')?.[9] ?? '',
    created: Math.max(...dated.map((fields) => Number(fields[5]))),
  }
}

const describeMissingKey = (key: string, isFile: boolean): string =>
  isFile
    ? `${key} holds no secret gpg key, or is damaged. To export one: gpg --armor --export-secret-keys KEY_ID`
    : `${key} is neither a file nor a secret key in your keyring (gpg --list-secret-keys). ${CREATE_KEY_HINT}`

const trySigning = (key: string, sign: (text: string) => string): void => {
  try {
    sign('')
  } catch (error) {
    const reason = (error as Error).message.split('\n').at(-1) ?? ''
    throw new ReleaseError(
      `can't sign with ${key} (${reason}). If the key has a passphrase, type it on a terminal, or put it in a file and add --passphrase-file FILE. Spaces and carriage returns in that file count`,
    )
  }
}

/** gpg's standard input is a pipe here, so it can't find the terminal by itself. */
const terminalForPinentry = (): Record<string, string> =>
  isatty(0) ? { GPG_TTY: readlinkSync('/proc/self/fd/0') } : {}
