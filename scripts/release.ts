// `npm run release` builds everything that is published into dist/release. See docs/contributing/release.md.
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { nativeArch, type Arch } from './package/arches.ts'
import { buildRelease } from './release/build-release.ts'
import { requireGatePass } from './release/gate-record.ts'
import { hasUncommittedChanges } from './release/git.ts'
import { ReleaseError } from './release/release-error.ts'
import { readReleaseTime } from './release/release-time.ts'
import { checkRequiredTools } from './release/required-tools.ts'
import { CREATE_KEY_HINT, openSigner, type Signer } from './release/signer.ts'
import { findSystemLibraries, requireUpdatedLibraries } from './release/system-libraries.ts'

const HELP = `Builds everything that is published into dist/release. The commit must have passed
\`npm run test:release\` in this clone.

  npm run release -- [--key KEY [--passphrase-file FILE] | --untested] [--fast]

  --key KEY               sign with this gpg key: its ID or name, or a file with the exported secret key.
                          Without it, nothing is signed and there is no apt repository
  --passphrase-file FILE  read the key's passphrase from this file instead of asking
  --untested              build unsigned files for your own use, without that pass
  --fast                  only this machine's architecture, with fast compression`

const OPTIONS = {
  key: { type: 'string' },
  'passphrase-file': { type: 'string' },
  untested: { type: 'boolean', default: false },
  fast: { type: 'boolean', default: false },
  help: { type: 'boolean', short: 'h', default: false },
} as const

const root = fileURLToPath(new URL('..', import.meta.url))
const out = join(root, 'dist/release')

const readOptions = () => {
  try {
    return parseArgs({ options: OPTIONS }).values
  } catch (error) {
    throw new ReleaseError(`${(error as Error).message}\n\n${HELP}`)
  }
}

const checkKeyOptions = (key: string | undefined, passphraseFile: string | undefined): void => {
  // gpg would take an empty name to mean any key. In CI, it means that a secret isn't set.
  if (key?.trim() === '') throw new ReleaseError('--key is empty: pass a gpg key ID or file')
  if (key === undefined && passphraseFile !== undefined)
    throw new ReleaseError('--passphrase-file needs --key KEY')
  for (const file of [key, passphraseFile])
    if (file !== undefined && existsSync(file) && realpathSync(file).startsWith(root))
      throw new ReleaseError(
        `${file} is inside the repository, where it could be committed or published. Move it out, and pass its new path`,
      )
}

/** Throws now instead of after minutes. */
const checkLibraries = (arches: readonly Arch[], isSigned: boolean): void => {
  for (const arch of arches) {
    const libraries = findSystemLibraries(arch)
    if (isSigned) requireUpdatedLibraries(libraries, arch)
  }
}

const printSummary = (signer: Signer | null): void => {
  if (hasUncommittedChanges(root))
    console.log('The release includes uncommitted changes, so nobody can rebuild it from the commit.')
  console.log(
    signer === null
      ? `Done: dist/release. The files can be installed, but are NOT SIGNED, and there is no apt repository.\n${CREATE_KEY_HINT}`
      : `Done: dist/release, signed with ${signer.fingerprint}.`,
  )
}

const main = async (): Promise<void> => {
  const { key, 'passphrase-file': passphraseFile, untested, fast, help } = readOptions()
  if (help) return console.log(HELP)
  checkKeyOptions(key, passphraseFile)
  if (untested && key !== undefined)
    throw new ReleaseError(
      "an untested build can't be signed. Leave out --untested, after:\n  npm run test:release",
    )
  const tested = untested ? 'It is NOT TESTED, so do not publish it.' : requireGatePass(root)
  const arches: readonly Arch[] = fast ? [nativeArch()] : ['amd64', 'arm64']
  checkRequiredTools({ arches, fast, isSigned: key !== undefined })
  checkLibraries(arches, key !== undefined)
  const time = readReleaseTime(root, process.env['SOURCE_DATE_EPOCH'])
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }
  using signer = key === undefined ? null : openSigner({ key, passphraseFile, time })
  console.log(`Building Drover ${version} for ${arches.join(' and ')}${signer === null ? ', unsigned' : ''}.`)
  console.log(tested)
  if (!fast) console.log('The first build compresses Node for minutes; later ones use the cache.')
  const places = { root, cache: join(root, 'node_modules/.cache/drover-package') }
  await buildRelease({ places, out, version, arches, fast, time, signer, say: (line) => console.log(line) })
  printSummary(signer)
}

// Unlike the default action, `exit` runs the handler that deletes the temporary keyring.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130))

try {
  await main()
} catch (error) {
  if (!(error instanceof ReleaseError)) throw error
  console.error(`release: ${error.message}`)
  process.exitCode = 1
}
