import { type ToAgentBody, type ToCoordinatorBody, redactSecrets } from '@drover/protocol'
import type { SecretMask } from '../../core/secret-mask.ts'
import type { ToolsReader } from '../../host/tools.ts'
import { splitIntoChunks } from '../shared/split-into-chunks.ts'

const MAX_LINE_LENGTH = 2_000

/**
 * Returns the last lines of a unit's journal, with secrets masked, in chunks that each fit in a frame. The
 * last chunk has `end` set.
 */
export const readLogs = async (
  tools: Pick<ToolsReader, 'read'>,
  request: ToAgentBody<'logs.read'>,
  mask: SecretMask = (text) => text,
): Promise<readonly ToCoordinatorBody<'logs.chunk'>[]> => {
  const args = [
    '-u',
    `${request.unit}.service`,
    '-n',
    String(request.lines),
    '-o',
    'short-iso',
    '--no-pager',
    '-q',
  ]
  const { stdout, stderr, code } = await tools.read('journalctl', args)
  const text = redactSecrets(mask(code === 0 ? stdout : stderr), [])
  const lines = text
    .split('\n')
    .filter((line) => line !== '')
    .slice(-request.lines)
  return splitIntoChunks(lines.map((line) => line.slice(0, MAX_LINE_LENGTH))).map((part, index, all) => ({
    re: request.id,
    lines: [...part],
    end: index === all.length - 1,
  }))
}
