import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ARCHES, nativeArch, type Arch } from '../package/arches.ts'
import { ReleaseError } from './release-error.ts'

/** What a release is asked to contain. */
export interface ReleaseScope {
  readonly arches: readonly Arch[]
  readonly fast: boolean
  readonly isSigned: boolean
}

type Tool = readonly [program: string, debianPackage: string]

// A missing `strip` wouldn't stop the build, but would change its bytes.
const stripToolFor = (arch: Arch): Tool =>
  arch === nativeArch()
    ? ['strip', 'binutils']
    : [`${ARCHES[arch].gnu}-strip`, `binutils-${ARCHES[arch].gnu.replace('_', '-')}`]

const requiredTools = ({ arches, fast, isSigned }: ReleaseScope): readonly Tool[] => [
  ['rpmbuild', 'rpm'],
  ...arches.map(stripToolFor),
  ...(fast ? [] : ([['xz', 'xz-utils']] as const)),
  ...(isSigned
    ? ([
        ['gpg', 'gpg'],
        ['gpg-agent', 'gpg-agent'],
        ['rpmsign', 'rpm'],
      ] as const)
    : []),
]

/** Returns the path of a program in `PATH`, or undefined. */
export const findProgram = (name: string, path = process.env['PATH'] ?? ''): string | undefined =>
  path
    .split(':')
    .map((folder) => join(folder, name))
    .find((file) => existsSync(file))

/** Throws before anything is built if a program is missing, and names the packages to install. */
export const checkRequiredTools = (scope: ReleaseScope, path?: string): void => {
  const missing = requiredTools(scope).filter(([program]) => findProgram(program, path) === undefined)
  if (missing.length === 0) return
  const packages = new Set(missing.map(([, name]) => name))
  throw new ReleaseError(
    `missing programs: ${missing.map(([program]) => program).join(', ')}. On Debian or Ubuntu, run:\n  sudo apt install ${[...packages].join(' ')}`,
  )
}
