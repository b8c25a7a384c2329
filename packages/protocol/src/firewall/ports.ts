import { API_PORT } from '../base/api-port.ts'
/** A port, or a range of ports as `first-last`. */
export type PortOrRange = number | string

/** Returns the first and last port of a port or range. */
export const portBounds = (ports: PortOrRange): readonly [number, number] => {
  if (typeof ports === 'number') return [ports, ports]
  const [first = '', last = ''] = ports.split('-')
  return [Number(first), Number(last)]
}

export const includesPort = (ports: readonly PortOrRange[], port: number): boolean =>
  ports.map(portBounds).some(([first, last]) => first <= port && port <= last)

/** Sorts ports and merges adjacent or overlapping ones into ranges. */
export const mergePorts = (ports: readonly PortOrRange[]): PortOrRange[] => {
  const merged: [number, number][] = []
  for (const [first, last] of ports.map(portBounds).toSorted(([a], [b]) => a - b)) {
    const before = merged.at(-1)
    if (before !== undefined && first <= before[1] + 1) before[1] = Math.max(before[1], last)
    else merged.push([first, last])
  }
  return merged.map(([first, last]) => (first === last ? first : `${String(first)}-${String(last)}`))
}

/** The ports of the first list that are not in the second, merged. */
export const subtractPorts = (
  ports: readonly PortOrRange[],
  others: readonly PortOrRange[],
): PortOrRange[] => {
  let left = ports.map(portBounds)
  for (const [first, last] of others.map(portBounds)) {
    left = left.flatMap(([a, b]): (readonly [number, number])[] => {
      if (last < a || b < first) return [[a, b]]
      return [...(a < first ? [[a, first - 1] as const] : []), ...(last < b ? [[last + 1, b] as const] : [])]
    })
  }
  return mergePorts(
    left.map(([first, last]) => (first === last ? first : `${String(first)}-${String(last)}`)),
  )
}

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
  spegel: { tcp: [5_001, API_PORT] },
  tailscale: { udp: [41_641] },
  telegraf: { tcp: [8_125], udp: [8_125] },
  wireguard: { udp: [51_820] },
} as const satisfies Readonly<Record<string, PortsByProtocol>>
export type PortName = keyof typeof NAMED_PORTS

type ProtocolPorts = { readonly proto: 'tcp' | 'udp'; readonly ports: readonly PortOrRange[] }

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
