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
