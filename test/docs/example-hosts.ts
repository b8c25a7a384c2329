import type { ClusterSpec, HostView } from '@drover/protocol'
import { buildHost, type TestHostSpec } from '../kit/builders/host.ts'

/** Returns a name for each server that the spec requires. */
const serversFor = ({ servers }: ClusterSpec): readonly string[] =>
  servers.names ?? Array.from({ length: servers.count }, (_, at) => `server-${String(at)}`)

/** Returns the first three octets of the spec's node network. */
const lanOf = ({ network, vip }: ClusterSpec): string =>
  /^\d+\.\d+\.\d+/.exec(vip?.address ?? network.node ?? '')?.[0] ?? '10.0.0'

/** Gives a host one NIC for each network in the spec. */
const nicsFor = (spec: ClusterSpec, at: number): Pick<TestHostSpec, 'measured'> => {
  const networks = [lanOf(spec), spec.network.external?.replace(/\.0\/.*$/, '')]
  const named = /^[a-z]/.test(spec.network.node ?? '') ? spec.network.node : undefined
  const addresses = networks.flatMap((network, index) =>
    network === undefined
      ? []
      : [
          {
            iface: named ?? `eth${String(index)}`,
            ip: `${network}.${String(11 + at)}`,
            prefix: 24,
            dynamic: false,
          },
        ],
  )
  return { measured: { addresses } }
}

/** Builds the hosts that the spec requires, in its network and with labels that match its selectors. */
export const hostsFor = (spec: ClusterSpec): readonly HostView[] => {
  const { names = [], select } = spec.agents ?? {}
  const workers = select === undefined ? [] : ['worker-0', 'worker-1']
  return [...serversFor(spec), ...names, ...workers].map((name, at) =>
    buildHost({
      name,
      ip: `${lanOf(spec)}.${String(11 + at)}`,
      ...nicsFor(spec, at),
      labels: (workers.includes(name) ? select : spec.servers.select) ?? {},
    }),
  )
}
