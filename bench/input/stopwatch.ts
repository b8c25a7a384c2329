/**
 * Wall-clock time and this thread's CPU time, in milliseconds. CPU time is less affected by other load on the
 * machine.
 */
export type ElapsedTime = { readonly wall: number; readonly cpu: number }

/** Returns a function that gives the time since its last call. */
export const startStopwatch = (): (() => ElapsedTime) => {
  const read = (): ElapsedTime => {
    const { user, system } = process.threadCpuUsage()
    return { wall: performance.now(), cpu: (user + system) / 1000 }
  }
  let last = read()
  return () => {
    const before = last
    last = read()
    return { wall: last.wall - before.wall, cpu: last.cpu - before.cpu }
  }
}

export const formatElapsed = ({ wall, cpu }: ElapsedTime): string =>
  `${wall.toFixed(0)} ms (CPU ${cpu.toFixed(0)})`
