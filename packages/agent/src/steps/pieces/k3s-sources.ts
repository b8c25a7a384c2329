import { K3S, type Role, unitFileOf } from '@drover/protocol'
import { withoutSettings } from '../../core/k3s/adopted-env.ts'
import { isConfigDropIn } from '../../core/k3s/settings/startup.ts'
import { unitIsOurs } from '../../core/k3s/unit.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, below } from '../../host/path.ts'

/** Where the files of a k3s that was taken over are kept as they were. */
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

/**
 * The files that k3s takes its settings from and that aren't Drover's: its unit, environment and config
 * files.
 */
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

/** The place where one of them is kept. */
export const keptAt = (path: AbsolutePath): AbsolutePath => below(KEPT, path.slice(path.lastIndexOf('/') + 1))

/** Keeps them as they are, for people; tokens may be in them, so that only root reads them. */
export const keepSources = async (host: HostWriter, role: Role): Promise<void> => {
  const text = (await host.files.text(envOf(role))) ?? ''
  const isCleared = withoutSettings(text) === text
  for (const path of await sourcesOf(host, role)) {
    if (path === envOf(role) && isCleared && (await host.files.has(keptAt(path)))) continue
    await host.files.makeFolder(KEPT, 0o700)
    await host.files.copy(path, keptAt(path))
  }
}

/** Takes the settings out of them: config files go, and of the environment only what isn't k3s's own stays. */
export const clearSources = async (host: HostWriter, role: Role): Promise<void> => {
  for (const path of await configFiles(host)) await host.files.remove(path)
  const text = await host.files.text(envOf(role))
  if (text === null) return
  const left = withoutSettings(text)
  if (left === null) await host.files.remove(envOf(role))
  else if (left !== text) await host.files.write(envOf(role), left, 0o600)
}
