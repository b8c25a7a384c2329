import { setTimeout as delay } from 'node:timers/promises'
import type { ProcessResult, RunningProcess } from './spawn-process.ts'

/**
 * Writes a command's standard input and ends it. It is called again if sshd refuses the session. It must not
 * wait for another command on the same connection, because sshd may allow only one.
 */
export type Interact = (running: RunningProcess) => unknown

export type RunCommand = (command: string, interact: Interact) => Promise<ProcessResult>

/** sshd frees a session a moment after its command has ended. */
const RETRY_DELAYS_MS = [0, 20, 100, 400, 1_500]

/** True if sshd refused the session, so that the command didn't start. */
export const isRefusedSession = ({ code, stdout, stderr }: ProcessResult): boolean =>
  code === 255 && stdout === '' && /^mux_client_request_session: .*open refused/.test(stderr)

type Options = {
  readonly start: (command: string) => RunningProcess
  /** A session that only keeps the connection in use. It ends with its standard input. */
  readonly idle: RunningProcess
  readonly refusedError: () => Error
}

/**
 * Runs commands within sshd's MaxSessions limit, which a client can't read. Commands run in parallel until
 * sshd refuses a session. From then on they run one at a time, and the idle session is closed.
 */
export const shareSessions = ({ start, idle, refusedError }: Options): RunCommand => {
  const parallel = new Set<Promise<ProcessResult>>([idle.ended])
  let queue: Promise<unknown> | null = null
  const attempt: RunCommand = async (command, interact) => {
    const running = start(command)
    await interact(running)
    return running.ended
  }
  const runAlone: RunCommand = async (command, interact) => {
    for (const ms of RETRY_DELAYS_MS) {
      await delay(ms)
      const result = await attempt(command, interact)
      if (!isRefusedSession(result)) return result
    }
    throw refusedError()
  }
  return async (command, interact) => {
    if (queue === null) {
      const ended = attempt(command, interact)
      parallel.add(ended)
      const result = await ended.finally(() => parallel.delete(ended))
      if (!isRefusedSession(result)) return result
      idle.child.stdin.end()
    }
    const turn = (queue ?? Promise.allSettled(parallel)).then(() => runAlone(command, interact))
    queue = turn.catch(() => undefined)
    return turn
  }
}
