import { type ChildProcess, fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'

/** Forks the named script from this folder as a child process. */
export const forkBenchProcess = (name: string, args: readonly string[]): ChildProcess =>
  fork(fileURLToPath(new URL(`${name}.ts`, import.meta.url)), args, {
    execArgv: [],
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })

/** Resolves with the next IPC message from a child process. Rejects if the child exits first. */
export const nextChildMessage = <T>(child: ChildProcess): Promise<T> =>
  new Promise((resolve, reject) => {
    const onExit = (code: number | null): void =>
      reject(new Error(`a part of the bench ended with ${String(code)}`))
    child.once('exit', onExit)
    child.once('message', (message) => {
      child.off('exit', onExit)
      resolve(message as T)
    })
  })
