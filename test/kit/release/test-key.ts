import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { checkRequiredTools } from '../../../scripts/release/required-tools.ts'

/** Returns true, and prints the reason, if this machine can't build a signed release. */
export const lacksReleaseTools = (): boolean => {
  try {
    checkRequiredTools({ arches: [], fast: true, isSigned: true })
    return false
  } catch (error) {
    process.stderr.write(`\nSKIPPED: ${(error as Error).message}\n`)
    return true
  }
}

/** A keyring in `folder`, with its own gpg-agent until `close`. */
export const openTestKeyring = (folder: string) => {
  const home = join(folder, 'gnupg')
  mkdirSync(home, { mode: 0o700, recursive: true })
  const gpg = (...args: readonly string[]): string =>
    execFileSync('gpg', ['--homedir', home, '--batch', '--pinentry-mode=loopback', ...args], {
      encoding: 'utf8',
      stdio: 'pipe',
    })
  return {
    home,
    gpg,
    /** Creates a signing key, and returns the path of a file with the exported secret key. */
    createKey: (name: string, { algorithm = 'rsa2048', passphrase = '', isExpired = false } = {}): string => {
      const file = join(folder, `${name}.asc`)
      const secret = `--passphrase=${passphrase}`
      const clock = isExpired ? ['--faked-system-time=20200101T000000'] : []
      gpg(secret, ...clock, '--quick-generate-key', name, algorithm, 'sign', '1y')
      writeFileSync(file, gpg(secret, '--armor', '--export-secret-keys', `=${name}`), { mode: 0o600 })
      return file
    },
    close: (): void => void spawnSync('gpgconf', ['--homedir', home, '--kill', 'gpg-agent']),
  }
}
