// The new data is staged inside the data directory, which may be a mount point. The service doesn't start
// without config.json, so that file leaves first and arrives last.
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fsyncFolderSync } from '@drover/protocol/node'
import { lockFileOf } from '../../../store/sqlite/open-lock.ts'
import { type DataDir, dataDirAt } from '../../../system/data-dir.ts'

const STAGING = 'restoring'
const SET_ASIDE_PREFIX = 'before-restore-'
/**
 * The temporary name of the folder that the old data is moved into. The folder is renamed once the move is
 * complete, so that an interrupted restore doesn't split the old data over two folders.
 */
const SETTING_ASIDE = `${SET_ASIDE_PREFIX}unfinished`

export const stagingDirOf = ({ root }: DataDir): DataDir => dataDirAt(join(root, STAGING))

export const removeStagingDir = (dataDir: DataDir): void =>
  rmSync(stagingDirOf(dataDir).root, { recursive: true, force: true })

/** Returns the data directory, and those that earlier restores have set aside in it. */
export const currentAndEarlierDirs = (dataDir: DataDir): readonly DataDir[] => [
  dataDir,
  ...readdirSync(dataDir.root)
    .filter((name) => name.startsWith(SET_ASIDE_PREFIX))
    .map((name) => dataDirAt(join(dataDir.root, name))),
]

/**
 * Lists the entries of the data directory that a restore replaces. The artifact cache stays because it is
 * content-addressed, and proxy.env stays because it is specific to this machine.
 */
const entriesToReplace = ({ root, artifacts, database }: DataDir): readonly string[] => {
  const kept = [
    STAGING,
    lockFileOf(STAGING),
    'lost+found',
    'proxy.env',
    basename(artifacts),
    basename(lockFileOf(database)),
  ]
  return readdirSync(root).filter((name) => !kept.includes(name) && !name.startsWith(SET_ASIDE_PREFIX))
}

export const hasData = (dataDir: DataDir): boolean => entriesToReplace(dataDir).length > 0

const moveAll = (names: readonly string[], from: string, to: string): void => {
  for (const name of names) renameSync(join(from, name), join(to, name))
  for (const folder of [from, to]) fsyncFolderSync(folder)
}

const setAside = (dataDir: DataDir, now: number): string | null => {
  const { root, settings } = dataDir
  const unfinished = join(root, SETTING_ASIDE)
  if (!hasData(dataDir) && !existsSync(unfinished)) return null
  mkdirSync(unfinished, { recursive: true, mode: 0o700 })
  if (existsSync(settings)) moveAll([basename(settings)], root, unfinished)
  moveAll(entriesToReplace(dataDir), root, unfinished)
  const folder = join(root, SET_ASIDE_PREFIX + new Date(now).toISOString().replaceAll(/[:.]/g, '-'))
  renameSync(unfinished, folder)
  return folder
}

/** Puts the staged data in place. Returns the folder that now has the previous data, if there was any. */
export const switchToStagedData = (dataDir: DataDir, now: number): string | null => {
  const { root } = dataDir
  const staging = stagingDirOf(dataDir).root
  const settings = basename(dataDir.settings)
  const previous = setAside(dataDir, now)
  const names = readdirSync(staging).filter((name) => name !== settings && !existsSync(join(root, name)))
  moveAll(names, staging, root)
  moveAll([settings], staging, root)
  return previous
}
