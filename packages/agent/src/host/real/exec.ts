import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import {
  K3S_BIN_FOLDER,
  K3S_TOOLS_FOLDER,
  type ReadOnlyTool,
  type RunResult,
  TOOL_FOLDERS,
} from '../tools.ts'
import { killProcess } from './kernel.ts'

const MAX_OUTPUT_BYTES = 262_144
/** How long to wait for a killed program to exit. */
const GIVE_UP_MS = 5_000
const ENV = { PATH: TOOL_FOLDERS.join(':'), LANG: 'C', HOME: '/nonexistent' } as const
/**
 * Adds k3s's tools folder to PATH for its bundled programs, because its iptables is a script that finds the
 * real binary through PATH.
 */
const envOf = (file: string): Readonly<Record<string, string>> =>
  file.startsWith(K3S_TOOLS_FOLDER) ? { ...ENV, PATH: `${ENV.PATH}:${K3S_TOOLS_FOLDER}` } : ENV

/**
 * Returns a program's absolute path in the fixed tool folders, or null. `k3s/NAME` refers to k3s's bundled
 * program.
 */
export const toolPath = (name: string): string | null => {
  const [, bundledName] = /^k3s\/(.+)$/.exec(name) ?? []
  const folders = bundledName === undefined ? TOOL_FOLDERS : [K3S_TOOLS_FOLDER, K3S_BIN_FOLDER]
  const paths = folders.map((folder) => `${folder}/${bundledName ?? name}`)
  return paths.find((path) => existsSync(path)) ?? null
}

/** Keeps the start and end of a program's output, 256 KiB each by default. */
class CappedOutput {
  private head = Buffer.alloc(0)
  private tail = Buffer.alloc(0)
  private dropped = 0
  private readonly cap: number

  constructor(cap = MAX_OUTPUT_BYTES) {
    this.cap = cap
  }

  add(chunk: Buffer): void {
    const room = this.cap - this.head.length
    if (room > 0) this.head = Buffer.concat([this.head, chunk.subarray(0, room)])
    const rest = room > 0 ? chunk.subarray(room) : chunk
    if (rest.length === 0) return
    const joined = Buffer.concat([this.tail, rest])
    this.dropped += Math.max(0, joined.length - this.cap)
    this.tail = joined.subarray(Math.max(0, joined.length - this.cap))
  }

  /** Returns the retained text, with a note of how many bytes were omitted. */
  text(): string {
    const gap = this.dropped > 0 ? `\n… ${String(this.dropped)} bytes left out …\n` : ''
    return this.head.toString('utf8') + gap + this.tail.toString('utf8')
  }
}

/**
 * A program to run, by absolute path. Standard input is closed after `stdin` is written, or immediately if
 * there is none.
 */
export type ProgramInvocation = {
  readonly file: string
  readonly args: readonly string[]
  readonly stdin?: string | undefined
  /** Added to the clean environment. */
  readonly env?: Readonly<Record<string, string>>
  readonly timeoutMs: number
  /** The number of bytes to keep from each end of standard output. */
  readonly keepBytes?: number | undefined
}

/**
 * Runs a program without a shell, with a clean environment, `/` as working folder and capped output. On
 * timeout, its process group is killed. If a grandchild keeps the pipes open, this resolves one second after
 * the program exits.
 */
export const runProgram = (run: ProgramInvocation): Promise<RunResult> =>
  new Promise((resolve) => {
    const stdout = new CappedOutput(run.keepBytes)
    const stderr = new CappedOutput()
    let timedOut = false
    const child = spawn(run.file, [...run.args], {
      cwd: '/',
      env: { ...envOf(run.file), ...run.env },
      shell: false,
      detached: true,
      stdio: 'pipe',
    })
    const kill = (): void => {
      timedOut = true
      if (child.pid !== undefined) void killProcess(-child.pid) // A negative id names the process group.
      setTimeout(() => end(null), GIVE_UP_MS).unref() // A process stuck in the kernel can't be killed.
    }
    const timer = setTimeout(kill, run.timeoutMs)
    const end = (code: number | null): void => {
      clearTimeout(timer)
      child.stdout.destroy()
      child.stderr.destroy()
      resolve({ code, stdout: stdout.text(), stderr: stderr.text(), timedOut })
    }
    child.stdout.on('data', (chunk: Buffer) => stdout.add(chunk))
    child.stderr.on('data', (chunk: Buffer) => stderr.add(chunk))
    child.on('error', (error) => {
      stderr.add(Buffer.from(error.message))
      end(null)
    })
    child.on('close', (code) => end(code))
    // Resolve one second after the program exits, even if a grandchild keeps its pipes open. On a busy host
    // that second may pass before the output is read, so wait one more event loop iteration.
    child.on('exit', (code) => setTimeout(() => setImmediate(end, code), 1000).unref())
    child.stdin.on('error', () => undefined)
    child.stdin.end(run.stdin ?? '')
  })

/** Callbacks for a long-running program's output and exit. */
type ToolOutputCallbacks = { readonly onOutput: () => void; readonly onEnd: () => void }

/**
 * Starts a long-running, read-only program and returns a function that stops it. Calls `onEnd` immediately if
 * the program isn't installed.
 */
export const streamToolOutput = (
  tool: ReadOnlyTool,
  args: readonly string[],
  { onOutput, onEnd }: ToolOutputCallbacks,
): (() => void) => {
  const file = toolPath(tool)
  if (file === null) {
    setImmediate(onEnd)
    return () => undefined
  }
  const child = spawn(file, [...args], { cwd: '/', env: { LANG: 'C' }, stdio: ['ignore', 'pipe', 'ignore'] })
  child.stdout.on('data', () => onOutput())
  child.once('error', onEnd)
  child.once('close', onEnd)
  return () => void child.kill('SIGKILL')
}
