import { K3S, type Role } from '@drover/protocol'
import { backendIn, backendNamed, linksOfOthers } from '../../core/k3s/flannel.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { AT, readStarted } from '../../host/read/k3s-marks.ts'
import { absolutePath } from '../../host/path.ts'
import { linkNames } from './k3s-leftovers.ts'
import { removePodRoutes } from './pod-routes.ts'

const SETTINGS = absolutePath(`${K3S.data}/agent/etc/flannel/net-conf.json`)

/**
 * The backend that flannel has used since k3s's last start. Null if flannel hasn't started, for example with
 * another CNI.
 */
const backendNow = async (host: HostReader): Promise<string | null> => {
  const [settings, started] = await Promise.all([host.files.stat(SETTINGS), host.files.stat(AT.started)])
  if (settings === null || started === null || settings.modifiedMs < started.modifiedMs) return null
  return backendIn((await host.files.text(SETTINGS)) ?? '')
}

/**
 * True if k3s is about to start flannel with a different backend. A server's own settings name the backend,
 * and an agent gets it from its servers.
 */
export const mayChangeFlannel = async (
  host: HostReader,
  { role, shared = 0 }: { readonly role: Role; readonly shared?: number | undefined },
): Promise<boolean> => {
  const before = backendIn((await host.files.text(SETTINGS)) ?? '')
  if (before === null) return false
  if (role === 'agent') return ((await readStarted(host))?.shared ?? 0) < shared
  return before !== backendNamed((await host.files.text(AT.dropIn)) ?? '')
}

/** Polls are 500 ms apart. flannel starts after the kubelet, and never with another CNI. */
const MOST_LOOKS = 120

/**
 * Removes the links and routes of flannel's previous backend. Its routes are more specific than the new ones,
 * so pods on other hosts would stay unreachable until the next boot. With `isChangeExpected`, first waits for
 * flannel to start.
 */
export const clearFlannel = async (host: HostWriter, isAwaited: boolean): Promise<void> => {
  let backend = await backendNow(host)
  for (let looks = 0; backend === null && isAwaited && looks < MOST_LOOKS; looks += 1) {
    await host.pause(500)
    backend = await backendNow(host)
  }
  if (backend === null) return
  for (const name of linksOfOthers(backend, await linkNames(host)))
    await host.tools.change('ip', ['link', 'delete', name])
  if (backend !== 'host-gw') await removePodRoutes(host)
}
