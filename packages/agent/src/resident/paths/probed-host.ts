import { networkInterfaces } from 'node:os'
import { canonicalAddress, unitFileOf } from '@drover/protocol'
import { parseLearnedMtus } from '../../core/parse/learned-mtus.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { AT } from '../../host/read/k3s-marks.ts'
import { readOpenPorts } from '../../host/read/open-ports.ts'
import { readOwnPods } from '../../host/read/own-pods.ts'
import type { ProbedHost } from './path-prober.ts'

const LINKS = '/sys/class/net'

const readAddresses = (host: HostReader): ReturnType<ProbedHost['addresses']> =>
  Promise.all(
    Object.entries(networkInterfaces()).flatMap(([label, all = []]) => {
      const [iface = label] = label.split(':')
      return all
        .filter(({ address }) => !address.startsWith('fe80:'))
        .map(async ({ address }) => ({
          iface,
          ip: canonicalAddress(address),
          mtu: Number(await host.files.text(absolutePath(`${LINKS}/${iface}/mtu`))),
        }))
    }),
  )

/** Reads the path prober's network information from a real host. */
export const probedHost = (host: HostReader): ProbedHost => ({
  addresses: () => readAddresses(host),
  hasTunnel: async () =>
    ((await host.files.list(absolutePath(LINKS))) ?? []).some((name) => name.startsWith('flannel')),
  hasK3s: () => host.files.has(AT.started),
  openTcpPorts: () => readOpenPorts(host),
  podAddresses: async () => {
    const isServer = await host.files.has(absolutePath(unitFileOf('server')))
    const pods = (await readOwnPods(host, isServer ? 'server' : 'agent')) ?? []
    return pods.flatMap(({ isReady, ip }) => (isReady ? [ip] : []))
  },
  learnedMtus: async () => {
    const shown = ['-4', '-6'].map((family) =>
      host.tools.read('ip', ['-j', family, 'route', 'show', 'cache']),
    )
    return new Map((await Promise.all(shown)).flatMap(({ stdout }) => parseLearnedMtus(stdout)))
  },
})
