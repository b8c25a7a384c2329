import { hash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TAR_END, tarEntry, type TarEntry } from '@drover/protocol/node'
import { buildCompressedTar } from '../package/archive.ts'
import { compress } from '../package/compress.ts'
import type { Arch } from '../package/arches.ts'
import {
  INSTALLER_COMMAND,
  listPackageContents,
  MIN_GLIBC,
  PACKAGE_DESCRIPTION,
  PACKAGE_SUMMARY,
  packageVersionOf,
  type PackageInputs,
} from './package-contents.ts'

/** A built deb, with the text of its control file for the apt repository. */
export interface Deb {
  readonly file: string
  readonly arch: Arch
  readonly control: string
}

/** Writes `drover_VERSION_ARCH.deb`. See deb(5) for the format. */
export const buildDeb = async (inputs: PackageInputs): Promise<Deb> => {
  const { places, folder, out, version, arch, fast, time } = inputs
  const contents = listPackageContents(inputs, 'deb')
  const control = renderControl(inputs, contents)
  const text = (path: string, content: string, mode = 0o644): TarEntry => ({
    path: `./${path}`,
    mode,
    content: Buffer.from(content),
    mtime: time,
  })
  const controlEntries = [
    text('control', control),
    text('md5sums', renderMd5sums(contents)),
    text('postinst', POSTINST, 0o755),
    text('postrm', renderPostrm(readFileSync(join(folder, 'install-coordinator.sh'), 'utf8')), 0o755),
    text('prerm', PRERM, 0o755),
  ]
  // apt reads the control archive itself, and only its first gzip stream.
  const controlTar = Buffer.concat([...controlEntries.flatMap((entry) => tarEntry(entry)), TAR_END])
  const best = fast ? 'gzip-1' : 'gzip-9'
  const data = await buildCompressedTar(
    [text('', '', 0o755), ...contents.map((entry) => ({ ...entry, path: `./${entry.path}` }))].map(
      (entry) => ({ ...entry, packing: entry.path.includes('/assets/drover-agent-') ? 'gzip-0' : best }),
    ),
    places.cache,
  )
  const file = join(out, `drover_${packageVersionOf(version)}_${arch}.deb`)
  writeFileSync(
    file,
    Buffer.concat([
      Buffer.from('!<arch>\n'),
      ...arMember('debian-binary', Buffer.from('2.0\n'), time),
      ...arMember('control.tar.gz', await compress(controlTar, best, places.cache), time),
      ...arMember('data.tar.gz', data, time),
    ]),
  )
  return { file, arch, control }
}

const renderControl = ({ version, arch }: PackageInputs, contents: readonly TarEntry[]): string => {
  const kibibytes = contents.reduce((sum, { content }) => sum + Math.ceil(content.byteLength / 1024), 0)
  return `Package: drover
Version: ${packageVersionOf(version)}
Architecture: ${arch}
Maintainer: The Drover authors
Installed-Size: ${String(kibibytes)}
Depends: libc6 (>= ${MIN_GLIBC}), libgcc-s1, libstdc++6 (>= 11), passwd
Recommends: openssh-client
Section: admin
Priority: optional
Description: ${PACKAGE_SUMMARY}
${PACKAGE_DESCRIPTION.replaceAll(/^/gm, ' ')}
`
}

const renderMd5sums = (contents: readonly TarEntry[]): string =>
  contents
    .filter(({ path }) => !path.endsWith('/'))
    .map(({ path, content }) => `${hash('md5', content)}  ${path}\n`)
    .join('')

const POSTINST = `#!/bin/sh
set -e
if [ "$1" = configure ]; then ${INSTALLER_COMMAND} --package-configure; fi
`

const PRERM = `#!/bin/sh
set -e
if [ "$1" = remove ]; then ${INSTALLER_COMMAND} --package-remove; fi
`

/** The package's files are gone when dpkg purges it, so this script is the installer with another last line. */
const renderPostrm = (installer: string): string => {
  const lastLine = 'main "$@"\n'
  if (!installer.endsWith(lastLine)) throw new Error(`install-coordinator.sh must end with ${lastLine}`)
  return `${installer.slice(0, -lastLine.length)}if [ "$1" = purge ]; then main --package-purge; fi\n`
}

/** The header's fields are name, time, owner, group, mode and size. A member starts at an even offset. */
const arMember = (name: string, content: Uint8Array, time: number): readonly Uint8Array[] => {
  const size = content.byteLength
  const header = `${name.padEnd(16)}${String(time).padEnd(12)}0     0     100644  ${String(size).padEnd(10)}\`\n`
  return [Buffer.from(header), content, Buffer.from(size % 2 === 0 ? '' : '\n')]
}
