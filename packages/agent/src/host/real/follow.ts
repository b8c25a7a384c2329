import { spawn } from 'node:child_process'
import type { ReadOnlyTool } from '../tools.ts'
import { toolPath } from './exec.ts'

/** Callbacks for a long-running program's output and exit. */
export type ToolOutputCallbacks = { readonly onOutput: () => void; readonly onEnd: () => void }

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
