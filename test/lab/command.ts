import { spawn, type ChildProcess } from 'node:child_process'

/**
 * A command's exit code and output. `code` is 128 plus the signal number after a signal, and 124 after a
 * timeout.
 */
export interface ExecResult {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

/** Options for running a command. After `timeoutMs` (default 120,000), its whole process group is killed. */
export interface ExecOptions {
  readonly stdin?: string | Uint8Array
  readonly timeoutMs?: number
  readonly env?: Readonly<Record<string, string>>
  readonly cwd?: string
}

const EXIT_KILLED = 128 + 9
const EXIT_TIMEOUT = 124

/** Runs a command on this machine and waits for it to exit. A non-zero exit code doesn't throw. */
export function runCommand(argv: readonly string[], options: ExecOptions = {}): Promise<ExecResult> {
  const [file = 'false', ...rest] = argv
  const child = spawn(file, rest, {
    detached: true,
    stdio: ['pipe', 'pipe', 'pipe'],
    ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
    env: { ...process.env, ...options.env },
  })
  child.stdin.on('error', () => {}) // ignore EPIPE from a command that doesn't read its input
  child.stdin.end(options.stdin ?? '')
  return waitForExit(child, options.timeoutMs ?? 120_000)
}

/** Runs a command on this machine and returns its stdout. Throws with the command's output if it fails. */
export async function runOrThrow(argv: readonly string[], options: ExecOptions = {}): Promise<string> {
  const result = await runCommand(argv, options)
  return stdoutOrThrow(argv, result)
}

/**
 * Returns the stdout of a successful result. Otherwise throws with the command, its exit code and the end of
 * its output.
 */
export function stdoutOrThrow(argv: readonly string[], result: ExecResult): string {
  if (result.code === 0) return result.stdout
  const output = (result.stderr.trim() || result.stdout.trim()).slice(-2000)
  throw new Error(`${argv.join(' ').slice(0, 300)}: exit ${result.code}: ${output}`)
}

function waitForExit(child: ChildProcess, timeoutMs: number): Promise<ExecResult> {
  const out: Buffer[] = []
  const err: Buffer[] = []
  child.stdout?.on('data', (chunk: Buffer) => out.push(chunk))
  child.stderr?.on('data', (chunk: Buffer) => err.push(chunk))
  return new Promise((resolve, reject) => {
    let timedOut = false
    const timer = setTimeout(() => {
      timedOut = true
      killProcessGroup(child)
    }, timeoutMs)
    child.on('error', (error) => {
      clearTimeout(timer)
      reject(error)
    })
    child.on('close', (code) => {
      clearTimeout(timer)
      const text = (chunks: Buffer[]): string => Buffer.concat(chunks).toString('utf8')
      resolve({ code: timedOut ? EXIT_TIMEOUT : (code ?? EXIT_KILLED), stdout: text(out), stderr: text(err) })
    })
  })
}

function killProcessGroup(child: ChildProcess): void {
  if (child.pid === undefined) return
  try {
    process.kill(-child.pid, 'SIGKILL')
  } catch {
    // The process has just exited.
  }
}
