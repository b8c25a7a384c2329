import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { DroverError } from '@drover/protocol'
import type { LogSources } from '../log-sources.ts'
import type { HostReader } from '../host.ts'
import { toolPath } from './exec.ts'

/**
 * The time limit for reading a log. Whoever asked for it waits only 10 s, so stop earlier and return the
 * lines found so far.
 */
const TIMEOUT_MS = 7_000

/** Creates access to this machine's logs. */
export const createRealLogSources = ({ tools, files }: Pick<HostReader, 'tools' | 'files'>): LogSources => ({
  read: tools.read,
  list: files.list,
  lines: readLines,
  tail: readTail,
  keepsJournal: () => existsSync('/var/log/journal'),
})

const readLines: LogSources['lines'] = async (tool, args, take) => {
  const file = toolPath(tool)
  if (file === null) throw new DroverError('step.tool', `${tool} isn't installed`)
  const child = spawn(file, [...args], { cwd: '/', env: { LANG: 'C' }, stdio: ['ignore', 'pipe', 'pipe'] })
  let stderr = ''
  child.stderr.on('data', (chunk: Buffer) => void (stderr = `${stderr}${chunk.toString()}`.slice(0, 2_000)))
  const state: { end: 'complete' | 'enough' | 'late' } = { end: 'complete' }
  const stop = (end: 'enough' | 'late'): void => {
    state.end = end
    child.kill('SIGKILL')
  }
  const timer = setTimeout(() => stop('late'), TIMEOUT_MS)
  const closed = new Promise<void>((resolve) => {
    child.once('error', (error) => {
      stderr = error.message
      resolve()
    })
    child.once('close', () => resolve())
  })
  try {
    for await (const line of linesOf(child.stdout))
      if (state.end === 'complete' && !take(line)) stop('enough')
    await closed
  } finally {
    clearTimeout(timer)
  }
  return { end: state.end, stderr }
}

/** Longer lines are truncated. */
const MAX_LINE_LENGTH = 1_048_576

/**
 * Splits a stream into lines. It avoids node:readline, because that module would stay in the long-running
 * agent's memory.
 */
async function* linesOf(output: AsyncIterable<Buffer>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of output) {
    const lines = `${rest}${decoder.decode(chunk, { stream: true })}`.split('\n')
    rest = (lines.pop() ?? '').slice(0, MAX_LINE_LENGTH)
    yield* lines
  }
  if (rest !== '') yield rest
}

const readTail: LogSources['tail'] = async (path, bytes) => {
  await using file = await open(path, 'r').catch(() => null)
  if (file === null) return null
  const { size } = await file.stat()
  const from = Math.max(0, size - bytes)
  const buffer = Buffer.alloc(Math.min(size, bytes))
  const { bytesRead } = await file.read(buffer, 0, buffer.length, from)
  const text = buffer.subarray(0, bytesRead).toString('utf8')
  return from === 0
    ? { text, isComplete: true }
    : { text: text.slice(text.indexOf('\n') + 1), isComplete: false }
}
