import { K3S_LAYOUT } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { CONTAINERD_CONFIG } from '../../host/read/flannel-off.ts'
import { type CheckResult, failed } from '../check.ts'

/** k3s links its CNI plugins here only when it unpacks a release, so a restart doesn't restore them. */
const PLUGIN_FOLDER = `${K3S_LAYOUT.data}/data/cni`
const PLUGINS = ['bandwidth', 'bridge', 'flannel', 'host-local', 'loopback', 'portmap']

const RESERVATIONS = absolutePath('/var/lib/cni/networks/cbr0')

const checkPlugins = async ({ files }: HostReader): Promise<CheckResult | null> => {
  const present = (await files.list(absolutePath(PLUGIN_FOLDER))) ?? []
  const missing = PLUGINS.filter((name) => !present.includes(name))
  if (missing.length === 0) return null
  const isUsed = (await files.text(CONTAINERD_CONFIG))?.includes(`"${PLUGIN_FOLDER}"`) === true
  return isUsed ? failed('CNIPluginMissing', { subject: missing.join(' ') }) : null
}

/** Reservations can outlast a reboot, and another runtime may have namespaces, so it takes both. */
const hasPods = async ({ files }: HostReader): Promise<boolean> =>
  ((await files.list(RESERVATIONS)) ?? []).some((name) => /^[\d.]+$|:/.test(name)) &&
  ((await files.list(absolutePath('/run/netns'))) ?? []).some((name) => name.startsWith('cni-'))

/** The first pod of a host creates the bridge. */
const checkBridge = async (host: HostReader): Promise<CheckResult | null> => {
  const flags = await host.files.text(absolutePath('/sys/class/net/cni0/flags'))
  if (Number(flags) % 2 === 1 || !(await hasPods(host))) return null
  return failed(flags === null ? 'PodBridgeMissing' : 'PodBridgeDown', { graceMs: 10_000 })
}

/** Returns what keeps this host's pods from being attached to flannel's network, or null. */
export const checkCni = async (host: HostReader): Promise<CheckResult | null> =>
  (await checkPlugins(host)) ?? checkBridge(host)
