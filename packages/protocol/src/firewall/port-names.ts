import type { PortOrRange } from './ports.ts'

type PortsByProtocol = { readonly tcp?: readonly PortOrRange[]; readonly udp?: readonly PortOrRange[] }

/**
 * Port groups that a spec can refer to by name. The Longhorn and embedded registry ports are needed only if
 * pods communicate outside the pod network.
 */
export const NAMED_PORTS = {
  ingress: { tcp: [80, 443] },
  'kafka-external': { tcp: [9_095] },
  longhorn: { tcp: [2_049, 3_260, 8_000, 8_002, '8500-8504', '9500-9503', '10000-31000'] },
  metallb: { tcp: [7_946], udp: [7_946] },
  'node-exporter': { tcp: [9_100] },
  redis: { tcp: [6_379] },
  spegel: { tcp: [5_001, 6_443] },
  tailscale: { udp: [41_641] },
  telegraf: { tcp: [8_125], udp: [8_125] },
  wireguard: { udp: [51_820] },
} as const satisfies Readonly<Record<string, PortsByProtocol>>
export type PortName = keyof typeof NAMED_PORTS

export type ProtocolPorts = { readonly proto: 'tcp' | 'udp'; readonly ports: readonly PortOrRange[] }

/**
 * Resolves a port, range or named group from the spec. A named group uses its own protocols and ignores
 * `proto`.
 */
export const resolvePortEntry = (
  entry: PortOrRange,
  proto: ProtocolPorts['proto'],
): readonly ProtocolPorts[] => {
  const named: PortsByProtocol | undefined = Object.hasOwn(NAMED_PORTS, entry)
    ? NAMED_PORTS[entry as PortName]
    : undefined
  if (named === undefined) return [{ proto, ports: [entry] }]
  return (['tcp', 'udp'] as const).flatMap((one) => {
    const ports = named[one]
    return ports === undefined ? [] : [{ proto: one, ports }]
  })
}
