import { K3S, type Role, unitFileOf } from '@drover/protocol'
import { withoutSettings } from '../../core/k3s/adopted-env.ts'
import { isConfigDropIn } from '../../core/k3s/settings/startup.ts'
import { unitIsOurs } from '../../core/k3s/unit.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, below } from '../../host/path.ts'

/** The directory that keeps the original files of an adopted k3s. */
const KEPT = absolutePath(K3S.beforeDrover)
const DROP_INS = absolutePath(K3S.dropIns)
const OURS: readonly string[] = [K3S.dropIn, K3S.adopted]

const configFiles = async (host: HostReader): Promise<readonly AbsolutePath[]> => {
  const names = ((await host.files.list(DROP_INS)) ?? []).filter(isConfigDropIn)
  return [absolutePath(K3S.configFile), ...names.map((name) => below(DROP_INS, name))].filter(
    (path) => !OURS.includes(path),
  )
}

const envOf = (role: Role): AbsolutePath => absolutePath(`${unitFileOf(role)}.env`)

/** Lists the k3s settings files that Drover didn't write: the unit, the environment file and config files. */
export const sourcesOf = async (host: HostReader, role: Role): Promise<readonly AbsolutePath[]> => {
  const unit = absolutePath(unitFileOf(role))
  const text = await host.files.text(unit)
  const all = [
    ...(text === null || unitIsOurs(text) ? [] : [unit]),
    envOf(role),
    ...(await configFiles(host)),
  ]
  const there = await Promise.all(all.map((path) => host.files.has(path)))
  return all.filter((_, index) => there[index] === true)
}

/** The path at which an original settings file is kept. */
export const keptAt = (path: AbsolutePath): AbsolutePath => below(KEPT, path.slice(path.lastIndexOf('/') + 1))

/**
 * Keeps unchanged copies of the original settings files for the operator. They are root-only because they may
 * contain tokens.
 */
export const keepSources = async (host: HostWriter, role: Role): Promise<void> => {
  const text = (await host.files.text(envOf(role))) ?? ''
  const isCleared = withoutSettings(text) === text
  for (const path of await sourcesOf(host, role)) {
    if (path === envOf(role) && isCleared && (await host.files.has(keptAt(path)))) continue
    await host.files.makeFolder(KEPT, 0o700)
    await host.files.copy(path, keptAt(path))
  }
}

/** Removes the original config files, and strips k3s's own settings from the environment file. */
export const clearSources = async (host: HostWriter, role: Role): Promise<void> => {
  for (const path of await configFiles(host)) await host.files.remove(path)
  const text = await host.files.text(envOf(role))
  if (text === null) return
  const left = withoutSettings(text)
  if (left === null) await host.files.remove(envOf(role))
  else if (left !== text) await host.files.write(envOf(role), left, 0o600)
}
