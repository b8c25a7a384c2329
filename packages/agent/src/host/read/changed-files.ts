import { hash } from 'node:crypto'
import { DROVER_LAYOUT, k3sUnitFileOf, type Role } from '@drover/protocol'
import type { DesiredFile } from '../../core/k3s/install/config-files.ts'
import {
  type FileHashes,
  parseFileHashes,
  renderFileHashes,
  withoutEtcdKeys,
} from '../../core/k3s/install/markers.ts'
import { toShortToken } from '../../core/k3s/install/token.ts'
import { renderK3sUnit, toFirstReleaseUnitText } from '../../core/k3s/install/unit.ts'
import type { HostReader } from '../host.ts'
import { type AbsolutePath, absolutePath } from '../path.ts'
import {
  envFileOf,
  HOST_PATHS,
  k3sPrograms,
  k3sSettingsDigests,
  readClaimFile,
  readK3sStartRecord,
  unitFileOf,
} from './k3s-markers.ts'
import { readChangedSpecFiles } from './spec-files.ts'
import { tokenFiles } from './tokens.ts'

export const FILE_HASHES_PATH = absolutePath(DROVER_LAYOUT.fileHashes)
const TOKEN_PATHS: readonly string[] = [HOST_PATHS.serverToken, HOST_PATHS.agentToken]

export const readFileHashes = async (host: HostReader): Promise<FileHashes> =>
  parseFileHashes((await host.files.text(FILE_HASHES_PATH)) ?? '')

/** Hashes a k3s file without the parts that other steps change: a token's CA prefix and the etcd settings. */
export const hashOfK3sFile = (path: string, text: string): string =>
  hash('sha256', path === HOST_PATHS.dropIn ? withoutEtcdKeys(text) : toShortToken(text))

const isRecorded = ({ path }: DesiredFile): boolean =>
  path === HOST_PATHS.dropIn || TOKEN_PATHS.includes(path) || path.endsWith('.env')

/** Adds a file that records the hashes of a host's k3s files. claim.json stays last in the list. */
export const withFileHashes = (files: readonly DesiredFile[]): readonly DesiredFile[] => {
  const hashes = files
    .filter(isRecorded)
    .map(({ path, text }) => [path, [hashOfK3sFile(path, text)]] as const)
  const record = { path: FILE_HASHES_PATH, text: renderFileHashes(Object.fromEntries(hashes)), mode: 0o600 }
  return files.toSpliced(-1, 0, record)
}

/** Without a record of its hash, a token file counts as changed if it is newer than Drover's last use of it. */
const isNewerThanDroversUse = async (host: HostReader, path: AbsolutePath): Promise<boolean> => {
  const stats = await Promise.all(
    [path, HOST_PATHS.started, HOST_PATHS.held].map((one) => host.files.stat(one)),
  )
  const [own = 0, ...others] = stats.map((stat) => stat?.modifiedMs ?? 0)
  return own > Math.max(...others)
}

type FileState = 'intact' | 'missing' | 'different'
type ExpectedFiles = { readonly role: Role; readonly hashes: FileHashes }

const stateOf = async (
  host: HostReader,
  path: AbsolutePath,
  { role, hashes }: ExpectedFiles,
): Promise<FileState> => {
  const text = await host.files.text(path)
  if (text === null || text === '') return 'missing'
  const isIntact =
    path === k3sUnitFileOf(role)
      ? toFirstReleaseUnitText(text) === toFirstReleaseUnitText(renderK3sUnit(role, k3sPrograms(host)))
      : (hashes[path]?.includes(hashOfK3sFile(path, text)) ??
        !(TOKEN_PATHS.includes(path) && (await isNewerThanDroversUse(host, path))))
  return isIntact ? 'intact' : 'different'
}

const wasStartedWithTheseFiles = async (host: HostReader, role: Role): Promise<boolean> => {
  const [started, { settings, earlier }] = await Promise.all([
    readK3sStartRecord(host),
    k3sSettingsDigests(host, role),
  ])
  return started !== null && [settings, ...earlier].includes(started.settings)
}

/**
 * Lists the drop-in, token, unit, environment and spec files that were changed or deleted outside Drover. A
 * masked unit reads as empty, so it counts as deleted. The drop-in, tokens and unit count as intact if Drover
 * itself last started k3s with them, as after a rollback.
 */
export const readChangedFiles = async (host: HostReader, role: Role): Promise<readonly AbsolutePath[]> => {
  if ((await readClaimFile(host)) === null) return []
  const hashes = await readFileHashes(host)
  const unit = unitFileOf(role)
  const env = envFileOf(role)
  const paths = [
    HOST_PATHS.dropIn,
    ...tokenFiles(role).map(({ path }) => path),
    unit,
    ...(hashes[env] === undefined ? [] : [env]),
  ]
  const states = await Promise.all(paths.map((path) => stateOf(host, path, { role, hashes })))
  const isExcused = states.includes('different') && (await wasStartedWithTheseFiles(host, role))
  const changed = paths.filter(
    (path, at) => states[at] === 'missing' || (states[at] === 'different' && (path === env || !isExcused)),
  )
  return [...changed, ...(await readChangedSpecFiles(host))]
}

/**
 * True if the k3s on this host is the one that Drover set up, even if its unit or scripts were replaced, as
 * k3s's own install.sh does. Uninstalling removes the drop-in, so a k3s installed after that isn't Drover's.
 */
export const isDroversInstallation = async (host: HostReader): Promise<boolean> =>
  (await readClaimFile(host)) !== null && host.files.has(HOST_PATHS.dropIn)
