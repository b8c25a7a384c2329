import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { k3sUnitFileOf } from '@drover/protocol'
import { BIN_FOLDERS, type BinFolder } from '@drover/protocol/systems'
import { findMountOfPath } from '../../core/parse/linux/mount-info.ts'

const [STANDARD, OTHER] = BIN_FOLDERS

const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '')

const nearestRealPath = (path: string): string =>
  existsSync(path) ? realpathSync(path) : nearestRealPath(dirname(path))

/** Reads the mounts of PID 1, because the Drover agent's sandbox makes its own read-only. */
const isReadOnly = (root: string, folder: string): boolean => {
  const real = nearestRealPath(`${root}${folder}`).slice(root.length)
  return findMountOfPath(textOf(`${root}/proc/1/mountinfo`), real)?.options.includes('ro') === true
}

const isStartedByK3sUnit = (root: string, program: string): boolean =>
  [k3sUnitFileOf('server'), k3sUnitFileOf('agent')].some((unit) =>
    textOf(`${root}${unit}`).includes(`ExecStart=${program} `),
  )

/** Implements `host.files.binFolder`. */
export const findBinFolder = (root: string, names: readonly string[]): BinFolder => {
  for (const name of names) {
    const [first, second] = BIN_FOLDERS.filter((folder) => existsSync(`${root}${folder}/${name}`))
    if (second !== undefined && isStartedByK3sUnit(root, `${second}/${name}`)) return second
    if (first !== undefined) return first
  }
  return isReadOnly(root, STANDARD) ? OTHER : STANDARD
}
