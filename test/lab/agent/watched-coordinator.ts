import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { Lab } from '../lab.ts'

/** One JSON line printed by the test coordinator's process. */
export type Said = {
  readonly t: string
  readonly body: Readonly<Record<string, unknown>>
  readonly nodeId?: string
}

/** A test coordinator on the lab's admin machine, with every message it has received. */
export type WatchedCoordinator = {
  readonly heard: Said[]
  readonly send: (t: string, body: unknown) => void
  /** Resolves with the first matching message at or after index `from`. Rejects after a minute. */
  readonly hears: (fits: (said: Said) => boolean, from?: number) => Promise<Said>
  /** Kills the coordinator's process. */
  readonly stop: () => void
}

/**
 * Starts a test coordinator, whose identity is kept in `file` across restarts. Also returns the agent's
 * config and a join token with eight uses.
 */
export const openCoordinator = async (
  lab: Lab,
  file: string,
): Promise<{ coordinator: WatchedCoordinator; agentJson: string; token: string }> => {
  const program = fileURLToPath(new URL('coordinator.ts', import.meta.url))
  const child = lab.spawnAdmin([process.execPath, program, lab.admin.address, file], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const heard: Said[] = []
  const waiting = new Set<() => void>()
  if (child.stdout === null) throw new Error('the coordinator has no output')
  createInterface({ input: child.stdout }).on('line', (line) => {
    heard.push(JSON.parse(line) as Said)
    for (const look of waiting) look()
  })
  const hears = (fits: (said: Said) => boolean, from = 0): Promise<Said> =>
    new Promise((resolve, reject) => {
      const end = setTimeout(() => {
        waiting.delete(look)
        reject(
          new Error(
            `not heard within a minute: ${fits.toString()}\nheard: ${heard
              .slice(from)
              .map((one) => one.t)
              .join(' ')}`,
          ),
        )
      }, 60_000)
      const look = (): void => {
        const found = heard.slice(from).find(fits)
        if (found === undefined) return
        clearTimeout(end)
        waiting.delete(look)
        resolve(found)
      }
      waiting.add(look)
      look()
    })
  const ready = await hears((said) => said.t === 'ready')
  const coordinator: WatchedCoordinator = {
    heard,
    hears,
    send: (t, body) => {
      child.stdin?.write(`${JSON.stringify({ t, body })}\n`)
    },
    stop: () => child.kill('SIGKILL'),
  }
  return { coordinator, ...(ready.body as { agentJson: string; token: string }) }
}
