import type { Ports } from './ports.ts'

type Named = { readonly tcp?: readonly Ports[]; readonly udp?: readonly Ports[] }

/**
 * Ports that the spec may call by a name. Those of Longhorn and the embedded registry are only needed where
 * pods reach each other outside of the pod network.
 */
export const PORT_NAMES = {
  ingress: { tcp: [80, 443] },
  'kafka-external': { tcp: [9_095] },
  longhorn: { tcp: [2_049, 3_260, '8500-8504', '9500-9503', '10000-30000'] },
  metallb: { tcp: [7_946], udp: [7_946] },
  'node-exporter': { tcp: [9_100] },
  redis: { tcp: [6_379] },
  spegel: { tcp: [5_001, 6_443] },
  tailscale: { udp: [41_641] },
  telegraf: { tcp: [8_125], udp: [8_125] },
  wireguard: { udp: [51_820] },
} as const satisfies Readonly<Record<string, Named>>
/** A name for ports. */
export type PortName = keyof typeof PORT_NAMES

/** Ports of one protocol. */
export type Opened = { readonly proto: 'tcp' | 'udp'; readonly ports: readonly Ports[] }

/** What a port, a range or a name in the spec opens; a name has protocols of its own. */
export const opensOf = (entry: Ports, proto: Opened['proto']): readonly Opened[] => {
  const named: Named | undefined = Object.hasOwn(PORT_NAMES, entry)
    ? PORT_NAMES[entry as PortName]
    : undefined
  if (named === undefined) return [{ proto, ports: [entry] }]
  return (['tcp', 'udp'] as const).flatMap((one) => {
    const ports = named[one]
    return ports === undefined ? [] : [{ proto: one, ports }]
  })
}
