import { type ChildProcess, fork } from 'node:child_process'
import { onTestFinished } from 'vitest'
import type { OpenedDatabase } from '../../../packages/coordinator/src/store/db.ts'
import { openPostgres, type PostgresOptions } from '../../../packages/coordinator/src/store/postgres/open.ts'
import type { HolderInput } from './holder-process.ts'

/** `seen` lists the kinds of its waits, and `lost` the calls of `onLost`. */
export type Contender = {
  readonly opening: Promise<OpenedDatabase>
  readonly seen: string[]
  readonly lost: Error[]
}

/** Begins to wait for the lock in this process, until the test ends. */
export const contend = (url: string, options: PostgresOptions = {}): Contender => {
  const seen: string[] = []
  const lost: Error[] = []
  const ended = new AbortController()
  const opening = openPostgres(url, {
    onWaiting: ({ kind }) => void seen.push(kind),
    onLost: (error) => void lost.push(error),
    signal: ended.signal,
    ...options,
  })
  const settled = opening.catch(() => null)
  onTestFinished(async () => {
    ended.abort()
    await (await settled)?.close()
  })
  return { opening, seen, lost }
}

/** Takes the lock in a process that can be frozen. `reports` lists what it has sent. */
export const forkHolder = (
  input: HolderInput,
): { readonly child: ChildProcess; readonly reports: string[] } => {
  const env = { ...process.env, HOLDER_INPUT: JSON.stringify(input) }
  const child = fork(new URL('holder-process.ts', import.meta.url), { env, execArgv: [] })
  const reports: string[] = []
  child.on('message', (report: string) => void reports.push(report))
  onTestFinished(() => void child.kill('SIGKILL'))
  return { child, reports }
}
