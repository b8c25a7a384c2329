import { type ChildProcess, fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'

/** Forks the named script from this folder as a child process. */
export const startPart = (name: string, args: readonly string[]): ChildProcess =>
  fork(fileURLToPath(new URL(`${name}.ts`, import.meta.url)), args, {
    execArgv: [],
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })

/** Resolves with the next IPC message from a child process. Rejects if the child exits first. */
export const heard = <T>(part: ChildProcess): Promise<T> =>
  new Promise((resolve, reject) => {
    const gone = (code: number | null): void =>
      reject(new Error(`a part of the bench ended with ${String(code)}`))
    part.once('exit', gone)
    part.once('message', (message) => {
      part.off('exit', gone)
      resolve(message as T)
    })
  })
