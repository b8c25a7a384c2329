import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { Lab } from '../lab.ts'

/** One JSON line printed by the test coordinator's process. */
export type CoordinatorOutputLine = {
  readonly t: string
  readonly body: Readonly<Record<string, unknown>>
  readonly nodeId?: string
}

/** A test coordinator on the lab's admin machine, with every message it has received. */
export type WatchedCoordinator = {
  readonly received: CoordinatorOutputLine[]
  readonly send: (t: string, body: unknown) => void
  /** Resolves with the first matching message at or after index `from`. Rejects after a minute. */
  readonly waitForMessage: (
    matches: (message: CoordinatorOutputLine) => boolean,
    from?: number,
  ) => Promise<CoordinatorOutputLine>
  /** Kills the coordinator's process. */
  readonly stop: () => void
}

/**
 * Starts a test coordinator, whose identity is kept in `file` across restarts. Also returns the agent's
 * config and a join token with eight uses.
 */
export const startWatchedCoordinator = async (
  lab: Lab,
  file: string,
): Promise<{ coordinator: WatchedCoordinator; agentJson: string; token: string }> => {
  const program = fileURLToPath(new URL('coordinator.ts', import.meta.url))
  const child = lab.spawnAdmin([process.execPath, program, lab.admin.address, file], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const received: CoordinatorOutputLine[] = []
  const waiting = new Set<() => void>()
  if (child.stdout === null) throw new Error('the coordinator has no output')
  createInterface({ input: child.stdout }).on('line', (line) => {
    received.push(JSON.parse(line) as CoordinatorOutputLine)
    for (const check of waiting) check()
  })
  const waitForMessage = (
    matches: (message: CoordinatorOutputLine) => boolean,
    from = 0,
  ): Promise<CoordinatorOutputLine> =>
    new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        waiting.delete(check)
        reject(
          new Error(
            `not received within a minute: ${matches.toString()}\nreceived: ${received
              .slice(from)
              .map((one) => one.t)
              .join(' ')}`,
          ),
        )
      }, 60_000)
      const check = (): void => {
        const found = received.slice(from).find(matches)
        if (found === undefined) return
        clearTimeout(timer)
        waiting.delete(check)
        resolve(found)
      }
      waiting.add(check)
      check()
    })
  const ready = await waitForMessage((message) => message.t === 'ready')
  const coordinator: WatchedCoordinator = {
    received,
    waitForMessage,
    send: (t, body) => {
      child.stdin?.write(`${JSON.stringify({ t, body })}\n`)
    },
    stop: () => child.kill('SIGKILL'),
  }
  return { coordinator, ...(ready.body as { agentJson: string; token: string }) }
}
