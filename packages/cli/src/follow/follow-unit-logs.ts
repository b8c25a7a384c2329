import type { Io } from '../io.ts'
import { pollForever } from './follow-logs.ts'

/** Returns how many lines at the start of `current` repeat the end of `previous`. */
const overlapOf = (previous: readonly string[], current: readonly string[]): number => {
  const start = previous.findIndex((_, from) =>
    previous.slice(from).every((line, at) => line === current[at]),
  )
  return start === -1 ? 0 : previous.length - start
}

type UnitLog = {
  /** The result of the first `read`, which isn't shown again. */
  readonly first: readonly string[]
  readonly read: () => Promise<readonly string[]>
  readonly show: (lines: readonly string[]) => void
}

/** Polls the end of a unit's journal, and shows the lines that are new. */
export const followUnitLogs = (io: Io, { first, read, show }: UnitLog): Promise<never> => {
  let previous = first
  return pollForever(io, async () => {
    const current = await read()
    const overlap = overlapOf(previous, current)
    if (overlap === 0 && previous.length > 0) io.err('-- lines may be missing here --\n')
    if (overlap < current.length) show(current.slice(overlap))
    previous = current
  })
}
