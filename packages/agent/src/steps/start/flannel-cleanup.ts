import type { Role } from '@drover/protocol'
import { configuredFlannelBackend, staleFlannelLinks } from '../../core/k3s/flannel.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { HOST_PATHS, readK3sStartRecord } from '../../host/read/k3s-markers.ts'
import { listNetworkLinks } from '../uninstall/leftovers.ts'
import {
  CONTAINERD_CONFIG,
  FLANNEL_NET_CONF,
  FLANNEL_SUBNET_ENV,
  isFlannelOff,
  readFlannelBackend,
} from '../../host/read/flannel.ts'
import { removePodRoutes } from '../network/pod-routes.ts'
import { poll } from '../../host/poll.ts'

/** The backend that flannel has used since k3s's last start, or `none`. Null until k3s has got that far. */
const readActiveBackend = async (host: HostReader): Promise<string | null> => {
  const isOff = await isFlannelOff(host)
  const [settings, started] = await Promise.all([
    host.files.stat(isOff ? CONTAINERD_CONFIG : FLANNEL_NET_CONF),
    host.files.stat(HOST_PATHS.started),
  ])
  if (settings === null || started === null || settings.modifiedMs < started.modifiedMs) return null
  return isOff ? 'none' : readFlannelBackend(host)
}

/**
 * True if k3s is about to start flannel with a different backend. A server's own settings name the backend,
 * and an agent gets it from its servers.
 */
export const mayChangeFlannelBackend = async (
  host: HostReader,
  { role, shared = 0 }: { readonly role: Role; readonly shared?: number | undefined },
): Promise<boolean> => {
  const before = await readFlannelBackend(host)
  if (before === null || (await isFlannelOff(host))) return false
  if (role === 'agent') return ((await readK3sStartRecord(host))?.shared ?? 0) < shared
  return before !== configuredFlannelBackend((await host.files.text(HOST_PATHS.dropIn)) ?? '')
}

/** The max number of polls, 500 ms apart, while waiting for flannel, which starts after the kubelet. */
const MAX_POLLS = 120

/**
 * Removes the links and routes of flannel's previous backend, whose more specific routes would keep pods on
 * other hosts unreachable until the next boot. With `isChangeExpected`, first waits for flannel to start. If
 * flannel was already off, nothing is removed, because links with flannel's names may belong to the CNI that
 * replaced it.
 */
export const cleanUpOldFlannelBackend = async (
  host: HostWriter,
  isChangeExpected: boolean,
): Promise<void> => {
  const retries = isChangeExpected ? MAX_POLLS : 0
  const backend = await poll(host, { intervalMs: 500, retries }, () => readActiveBackend(host))
  if (backend === null || (backend === 'none' && !isChangeExpected)) return
  for (const name of staleFlannelLinks(backend, await listNetworkLinks(host)))
    await host.tools.change('ip', ['link', 'delete', name])
  if (backend !== 'host-gw') await removePodRoutes(host)
  if (backend === 'none')
    for (const file of [FLANNEL_SUBNET_ENV, FLANNEL_NET_CONF]) await host.files.remove(file)
}
