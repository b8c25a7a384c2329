import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { type Component, GCC_LICENSE } from '../package/components.ts'
import { ARCHES, type Arch } from '../package/arches.ts'
import { ReleaseError } from './release-error.ts'

/** The Debian packages with the libraries that Node and the SQLite binding link to. The release has libatomic. */
const PACKAGES = [
  {
    name: 'libc6',
    license: 'LGPL-2.1-or-later',
    libraries: ['libc.so.6', 'libdl.so.2', 'libm.so.6', 'libpthread.so.0'],
  },
  { name: 'libgcc-s1', license: GCC_LICENSE, libraries: ['libgcc_s.so.1'] },
  { name: 'libstdc++6', license: GCC_LICENSE, libraries: ['libstdc++.so.6'] },
] as const

const LOADERS: Readonly<Record<Arch, string>> = {
  amd64: 'lib64/ld-linux-x86-64.so.2',
  arm64: 'lib/ld-linux-aarch64.so.1',
}

/** The texts that the packages' copyright files only refer to. */
export const SYSTEM_LICENSE_TEXTS = ['GPL-2', 'GPL-3', 'LGPL-2.1'].map(
  (name) => `/usr/share/common-licenses/${name}`,
)

/** A package's files for the image, as a map from the path in the image to the path on this machine. */
export type SystemLibrary = {
  readonly component: Component
  readonly files: Readonly<Record<string, string>>
}

const FIELDS = '${db:Status-Status}|${Package}|${Version}|${source:Package}|${source:Version}|${Built-Using}'

/** Prefers the architecture's own package to the one for cross-compilers, which gets no security updates. */
const findInstalled = (wanted: string, arch: Arch) => {
  for (const query of [`${wanted}:${arch}`, `${wanted}-${arch}-cross`]) {
    const { status, stdout } = spawnSync('dpkg-query', ['-W', `-f=${FIELDS}`, query], { encoding: 'utf8' })
    const [state, name = '', version = '', source = '', sourceVersion = '', builtUsing = ''] =
      status === 0 ? stdout.split('|') : []
    if (state === 'installed') return { query, name, version, source, sourceVersion, builtUsing }
  }
  throw new ReleaseError(
    `the ${arch} image needs the Debian package ${wanted}. Build on Debian, after: sudo apt-get install ${wanted}-${arch}-cross`,
  )
}

const componentOf = (found: ReturnType<typeof findInstalled>, license: string, arch: Arch): Component => {
  const { name, version, source, sourceVersion, builtUsing } = found
  const system = readFileSync('/etc/os-release', 'utf8')
  const field = (key: string): string => new RegExp(`^${key}="?([^"\\n]*)`, 'm').exec(system)?.[1] ?? ''
  const qualifiers = `arch=${arch}&distro=${field('ID')}-${field('VERSION_ID')}&upstream=${source}`
  const sources = [`${source} (= ${sourceVersion})`, builtUsing].filter((text) => text !== '').join(', ')
  return {
    name,
    version,
    license,
    purl: `pkg:deb/${field('ID')}/${encodeURIComponent(name)}@${encodeURIComponent(version)}?${qualifiers}`,
    notice: `Unmodified files from ${field('PRETTY_NAME')}. The source packages are: ${sources}
Debian keeps every version of its sources at https://snapshot.debian.org/

${readFileSync(`/usr/share/doc/${name}/copyright`, 'utf8')}`,
  }
}

/** Throws if a library is from a package for cross-compilers. Those are good enough only for unsigned builds. */
export const requireUpdatedLibraries = (libraries: readonly SystemLibrary[], arch: Arch): void => {
  const outdated = libraries.map(({ component }) => component.name).filter((name) => name.endsWith('-cross'))
  if (outdated.length === 0) return
  const own = PACKAGES.map(({ name }) => `${name}:${arch}`).join(' ')
  throw new ReleaseError(
    `the ${arch} image would have no security updates for ${outdated.join(', ')}. Install that architecture's own packages:\n  sudo dpkg --add-architecture ${arch} && sudo apt-get update && sudo apt-get install ${own}`,
  )
}

/** Finds the image's system libraries among this machine's Debian packages. */
export const findSystemLibraries = (arch: Arch): readonly SystemLibrary[] =>
  PACKAGES.map(({ name, license, libraries }) => {
    const found = findInstalled(name, arch)
    const installed = execFileSync('dpkg-query', ['-L', found.query], { encoding: 'utf8' }).split('\n')
    const locate = (path: string): readonly [string, string] => {
      const from = installed.find((file) => basename(file) === basename(path))
      if (from === undefined) throw new Error(`the package ${found.name} has no ${basename(path)}`)
      return [path, from]
    }
    const paths = libraries.map((library) => `lib/${ARCHES[arch].gnu}/${library}`)
    return {
      component: componentOf(found, license, arch),
      files: Object.fromEntries([...paths, ...(name === 'libc6' ? [LOADERS[arch]] : [])].map(locate)),
    }
  })
