import { globSync, readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { TarEntry } from '@drover/protocol/node'
import type { Arch } from '../package/arches.ts'
import type { BuildPaths } from '../package/runtime.ts'

/** Where a package puts the release folder. install-coordinator.sh and deploy/packages name it too. */
export const PACKAGE_DIR = 'usr/lib/drover'

/** Runs the installer from a maintainer script. */
export const INSTALLER_COMMAND = `sh /${PACKAGE_DIR}/install-coordinator.sh`

export const PACKAGE_SUMMARY = 'Creates and manages k3s clusters on Linux hosts'
export const PACKAGE_DESCRIPTION = `Contains the drover command, the coordinator, and the Drover agents that the
coordinator installs on hosts. No service is set up until "drover init" is run
on this machine.`

/** The SQLite binding needs it. Node itself runs on 2.28. */
export const MIN_GLIBC = '2.34'

/** What a deb or rpm is built from. */
export interface PackageInputs {
  readonly places: BuildPaths
  /** The release folder for `arch`. */
  readonly folder: string
  /** The folder that the package is written to. */
  readonly out: string
  readonly version: string
  readonly arch: Arch
  readonly fast: boolean
  /** The release's time, in seconds since the epoch. */
  readonly time: number
}

/** dpkg and rpm sort `1.0.0~rc.1` before `1.0.0`, as semver does with `1.0.0-rc.1`. */
export const packageVersionOf = (version: string): string => version.replaceAll('-', '~')

/** Lists a package's files and all their parent folders, sorted by path and without a leading slash. */
export const listPackageContents = (
  { places, folder, time }: PackageInputs,
  format: 'deb' | 'rpm',
): readonly TarEntry[] => {
  const released = globSync('**/*', { cwd: folder }).filter((path) => statSync(join(folder, path)).isFile())
  const fromRepository = (path: string): Buffer => readFileSync(join(places.root, path))
  const files = new Map<string, Buffer>([
    ...released.map((path) => [`${PACKAGE_DIR}/${path}`, readFileSync(join(folder, path))] as const),
    [`${PACKAGE_DIR}/PACKAGE`, Buffer.from(`${format}\n`)],
    ['usr/bin/drover', fromRepository('deploy/packages/drover')],
    ['usr/bin/drover-coordinator', fromRepository('deploy/packages/drover-coordinator')],
    ['usr/share/doc/drover/copyright', Buffer.concat([fromRepository('LICENSE'), Buffer.from(BUNDLED_NOTE)])],
  ])
  const folders = new Set([...files.keys()].flatMap(parentsOf))
  return [
    ...[...folders].map((path) => ({
      path: `${path}/`,
      mode: 0o755,
      content: new Uint8Array(),
      mtime: time,
    })),
    ...[...files].map(([path, content]) => ({ path, mode: modeOf(path, content), content, mtime: time })),
  ].sort((a, b) => (a.path < b.path ? -1 : 1))
}

const BUNDLED_NOTE = `\nThe licences of Node.js and the bundled libraries are in /${PACKAGE_DIR}.\n`

const parentsOf = (path: string): readonly string[] =>
  dirname(path) === '.' ? [] : [dirname(path), ...parentsOf(dirname(path))]

/** The modes on disk depend on the builder's umask, so they aren't used. */
const modeOf = (path: string, content: Buffer): number =>
  path === `${PACKAGE_DIR}/node` || content.toString('latin1', 0, 9) === '#!/bin/sh' ? 0o755 : 0o644
