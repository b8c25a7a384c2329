import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const CACHE = fileURLToPath(new URL('../../node_modules/.cache/drover-debian', import.meta.url))

/** Whether Debian packages can be downloaded on this machine. */
export const hasApt: boolean = existsSync('/usr/bin/apt-get')

/**
 * Downloads and extracts a Debian package, and returns its directory. The package isn't installed, because
 * that would start its service on this machine.
 */
export const unpackDebianPackage = (name: string): string => {
  const folder = join(CACHE, name)
  const work = join(CACHE, `${name}.part`)
  if (existsSync(folder)) return folder
  rmSync(work, { recursive: true, force: true })
  mkdirSync(work, { recursive: true })
  execFileSync('apt-get', ['download', name], { cwd: work, stdio: 'pipe' })
  execFileSync('dpkg-deb', ['--extract', ...readdirSync(work), 'files'], { cwd: work })
  renameSync(join(work, 'files'), folder)
  rmSync(work, { recursive: true })
  return folder
}
