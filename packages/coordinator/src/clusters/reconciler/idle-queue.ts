/** Lets only a few idle clusters wait for the global lock, so that thousands can't delay hosts and runs. */
export type IdleQueue = {
  /** Runs the pass now or after those before it. A cluster that is already waiting keeps its place. */
  readonly add: (cluster: string) => void
  readonly remove: (cluster: string) => void
  /** Returns the clusters that have waited for longer than this. */
  readonly waitingFor: (ms: number) => readonly string[]
}

const MAX_RUNNING = 2

/** `run` must not reject. */
export const createIdleQueue = (run: (cluster: string) => Promise<void>): IdleQueue => {
  const waiting = new Map<string, number>()
  let running = 0
  const advance = (): void => {
    for (const cluster of waiting.keys()) {
      if (running >= MAX_RUNNING) return
      waiting.delete(cluster)
      running += 1
      void run(cluster).finally(() => {
        running -= 1
        advance()
      })
    }
  }
  return {
    add: (cluster) => {
      if (!waiting.has(cluster)) waiting.set(cluster, performance.now())
      advance()
    },
    remove: (cluster) => void waiting.delete(cluster),
    waitingFor: (ms) => {
      const before = performance.now() - ms
      return [...waiting].filter(([, since]) => since < before).map(([cluster]) => cluster)
    },
  }
}
