import { type ChildProcessByStdio, spawn } from 'node:child_process'
import type { Readable, Writable } from 'node:stream'
import type { ToAgentBody, ToCoordinatorBody } from '@drover/protocol'
import { childInvocation } from '../runner/launcher.ts'

/** One line of the relay process's standard input. The process answers each with a `RelayResult` line. */
export type RelayRequest = ToAgentBody<'relay.open'> & { readonly url: string; readonly pin: string }
export type RelayResult = ToCoordinatorBody<'relay.opened'>

type RelayProcess = {
  readonly child: ChildProcessByStdio<Writable, Readable, null>
  readonly waiting: Map<string, (result: RelayResult) => void>
}

const startRelayProcess = (program: string): RelayProcess => {
  const { command, env } = childInvocation(program, ['relay'])
  const [node, ...args] = command
  const child = spawn(node, args, { env, stdio: ['pipe', 'pipe', 'inherit'] })
  const waiting: RelayProcess['waiting'] = new Map()
  let partial = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    const lines = (partial + text).split('\n')
    partial = lines.pop() ?? ''
    for (const result of lines.map((line) => JSON.parse(line) as RelayResult)) {
      waiting.get(result.re)?.(result)
      waiting.delete(result.re)
    }
  })
  const failAll = (): void => {
    child.stdin.destroy()
    for (const [re, answer] of waiting)
      answer({ re, failure: { kind: 'failed', message: 'its relay process has ended' } })
  }
  child.stdin.on('error', () => undefined)
  child.on('error', failAll).once('close', failAll)
  return { child, waiting }
}

/** The child stays this long after a request, because starting Node takes longer than a kubectl command. */
const IDLE_MS = 600_000

type RelayLauncher = {
  readonly open: (request: RelayRequest) => Promise<RelayResult>
  readonly stop: () => void
}

/**
 * Runs streams in a child process (`program`), so that they cost the long-running agent no memory or CPU
 * time. Once its input is closed, the child exits when its last stream ends.
 */
export const createRelayLauncher = (program: string): RelayLauncher => {
  const children = new Set<RelayProcess>()
  let idle: NodeJS.Timeout | undefined
  const currentProcess = (): RelayProcess => {
    const running = [...children].find(({ child }) => child.stdin.writable)
    if (running !== undefined) return running
    const started = startRelayProcess(program)
    children.add(started)
    started.child.once('close', () => children.delete(started))
    return started
  }
  return {
    open: (request) =>
      new Promise((resolve) => {
        const { child, waiting } = currentProcess()
        waiting.set(request.id, resolve)
        child.stdin.write(`${JSON.stringify(request)}\n`)
        clearTimeout(idle)
        idle = setTimeout(() => child.stdin.end(), IDLE_MS).unref()
      }),
    stop: () => {
      for (const { child } of children) child.kill()
    },
  }
}
