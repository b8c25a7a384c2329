import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'

export type ProcessResult = { readonly code: number; readonly stdout: string; readonly stderr: string }

export type RunningProcess = {
  readonly child: ChildProcessWithoutNullStreams
  /** Never rejects: a program that can't start ends with 127. */
  readonly ended: Promise<ProcessResult>
  /** Resolves with true once standard output contains the text, or with false if the process ends first. */
  readonly printed: (text: string) => Promise<boolean>
}

const MAX_OUTPUT_CHARS = 262_144

/** Starts a program without a shell, and keeps the end of its output. */
export const spawnProcess = (program: string, args: readonly string[]): RunningProcess => {
  const child = spawn(program, args)
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const)
    child[name].setEncoding('utf8').on('data', (text: string) => {
      output[name] = (output[name] + text).slice(-MAX_OUTPUT_CHARS)
    })
  // Each call of `printed` adds a listener.
  child.stdout.setMaxListeners(0)
  // The exit code says why a process stopped reading.
  child.stdin.on('error', () => undefined)
  const ended = new Promise<ProcessResult>((resolve) => {
    child.once('error', (error) => resolve({ code: 127, stdout: '', stderr: error.message }))
    child.once('close', (code) => resolve({ code: code ?? 255, ...output }))
  })
  const printed = (text: string): Promise<boolean> =>
    new Promise((resolve) => {
      child.stdout.on('data', () => {
        if (output.stdout.includes(text)) resolve(true)
      })
      void ended.then(() => resolve(false))
    })
  return { child, ended, printed }
}

export const runProcess = (program: string, args: readonly string[], input = ''): Promise<ProcessResult> => {
  const { child, ended } = spawnProcess(program, args)
  child.stdin.end(input)
  return ended
}
