import type { ForAgent, FromAgent } from '@drover/protocol'
import { scrub } from '../core/scrub.ts'
import type { ToolsReader } from '../host/tools.ts'
import { cutToChunks } from './cut-to-chunks.ts'

const LINE = 2_000

/**
 * Returns the last lines of a unit's journal, with secrets masked, in chunks that each fit in a frame. The
 * last chunk has `end` set.
 */
export const readLogs = async (
  tools: Pick<ToolsReader, 'read'>,
  asked: ForAgent<'logs.read'>,
): Promise<readonly FromAgent<'logs.chunk'>[]> => {
  const args = [
    '-u',
    `${asked.unit}.service`,
    '-n',
    String(asked.lines),
    '-o',
    'short-iso',
    '--no-pager',
    '-q',
  ]
  const { stdout, stderr, code } = await tools.read('journalctl', args)
  const text = scrub(code === 0 ? stdout : stderr, [])
  const lines = text
    .split('\n')
    .filter((line) => line !== '')
    .slice(-asked.lines)
  return cutToChunks(lines.map((line) => line.slice(0, LINE))).map((part, index, all) => ({
    re: asked.id,
    lines: [...part],
    end: index === all.length - 1,
  }))
}
