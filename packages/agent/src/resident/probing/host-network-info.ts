import { networkInterfaces } from 'node:os'
import { canonicalAddress } from '@drover/protocol'
import { parseCachedPathMtus } from '../../core/linux/path-mtu.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { HOST_PATHS, unitFileOf } from '../../host/read/k3s-markers.ts'
import { readOpenPorts } from '../../host/read/network.ts'
import { readLocalPods } from '../../host/read/kubelet.ts'
import type { HostNetworkInfo } from './path-prober.ts'

const SYS_NET_DIR = '/sys/class/net'

const readAddresses = (host: HostReader): ReturnType<HostNetworkInfo['addresses']> =>
  Promise.all(
    Object.entries(networkInterfaces()).flatMap(([label, all = []]) => {
      const [iface = label] = label.split(':')
      return all
        .filter(({ address }) => !address.startsWith('fe80:'))
        .map(async ({ address }) => ({
          iface,
          ip: canonicalAddress(address),
          mtu: Number(await host.files.text(absolutePath(`${SYS_NET_DIR}/${iface}/mtu`))),
        }))
    }),
  )

/** Reads a real host's addresses, open ports and MTUs for the host-to-host network tests. */
export const createHostNetworkInfo = (host: HostReader): HostNetworkInfo => ({
  addresses: () => readAddresses(host),
  hasTunnel: async () =>
    ((await host.files.list(absolutePath(SYS_NET_DIR))) ?? []).some((name) => name.startsWith('flannel')),
  hasK3s: () => host.files.has(HOST_PATHS.started),
  openTcpPorts: () => readOpenPorts(host),
  podAddresses: async () => {
    const isServer = await host.files.has(unitFileOf('server'))
    const pods = (await readLocalPods(host, isServer ? 'server' : 'agent')) ?? []
    return pods.flatMap(({ isReady, ip }) => (isReady ? [ip] : []))
  },
  learnedMtus: async () => {
    const outputs = ['-4', '-6'].map((family) =>
      host.tools.read('ip', ['-j', family, 'route', 'show', 'cache']),
    )
    return new Map((await Promise.all(outputs)).flatMap(({ stdout }) => parseCachedPathMtus(stdout)))
  },
})
