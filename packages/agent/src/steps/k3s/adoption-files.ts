import { K3S_LAYOUT, type Role } from '@drover/protocol'
import { SECRET_OPTIONS_PATH } from '@drover/protocol/files'
import { stripK3sFlagVariables } from '../../core/k3s/settings/adopted-env.ts'
import { isConfigDropIn } from '../../core/k3s/settings/startup.ts'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { envFileOf, unitFileOf } from '../../host/read/k3s-markers.ts'

/** The directory that keeps the original files of an adopted k3s. */
const ORIGINALS_DIR = absolutePath(K3S_LAYOUT.beforeDrover)
const DROP_INS = absolutePath(K3S_LAYOUT.dropIns)
const DROVER_FILES: readonly string[] = [K3S_LAYOUT.dropIn, K3S_LAYOUT.adopted, SECRET_OPTIONS_PATH]

const configFiles = async (host: HostReader): Promise<readonly AbsolutePath[]> => {
  const names = ((await host.files.list(DROP_INS)) ?? []).filter(isConfigDropIn)
  return [absolutePath(K3S_LAYOUT.configFile), ...names.map((name) => joinPath(DROP_INS, name))].filter(
    (path) => !DROVER_FILES.includes(path),
  )
}

/** Lists the k3s settings files that Drover didn't write: the unit, the environment file and config files. */
export const listOriginalConfigFiles = async (
  host: HostReader,
  role: Role,
): Promise<readonly AbsolutePath[]> => {
  const unit = unitFileOf(role)
  const text = await host.files.text(unit)
  const all = [
    ...(text === null || hasDroverHeader(text) ? [] : [unit]),
    envFileOf(role),
    ...(await configFiles(host)),
  ]
  const exists = await Promise.all(all.map((path) => host.files.has(path)))
  return all.filter((_, index) => exists[index] === true)
}

/** The path at which an original settings file is kept. */
export const originalBackupPath = (path: AbsolutePath): AbsolutePath =>
  joinPath(ORIGINALS_DIR, path.slice(path.lastIndexOf('/') + 1))

/**
 * Keeps unchanged copies of the original settings files for the operator. They are root-only because they may
 * contain tokens.
 */
export const backUpOriginalConfig = async (host: HostWriter, role: Role): Promise<void> => {
  const text = (await host.files.text(envFileOf(role))) ?? ''
  const isCleared = stripK3sFlagVariables(text) === text
  for (const path of await listOriginalConfigFiles(host, role)) {
    if (path === envFileOf(role) && isCleared && (await host.files.has(originalBackupPath(path)))) continue
    await host.files.makeFolder(ORIGINALS_DIR, 0o700)
    await host.files.copy(path, originalBackupPath(path))
  }
}

/** Removes the original config files, and strips k3s's own settings from the environment file. */
export const clearOriginalConfig = async (host: HostWriter, role: Role): Promise<void> => {
  for (const path of await configFiles(host)) await host.files.remove(path)
  const text = await host.files.text(envFileOf(role))
  if (text === null) return
  const left = stripK3sFlagVariables(text)
  if (left === null) await host.files.remove(envFileOf(role))
  else if (left !== text) await host.files.write(envFileOf(role), left, 0o600)
}
