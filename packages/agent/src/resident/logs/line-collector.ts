import { type ToAgentBody, type LogStart, type LogLine, redactSecrets } from '@drover/protocol'

/** Matching log lines, oldest first. See the `logs.found` message. */
export type LogSearchResult = {
  readonly lines: readonly LogLine[]
  readonly more: boolean
  readonly begins: LogStart | null
}

/** Collects log lines from newest to oldest until a limit is reached. */
export type LogLineCollector = {
  /** Adds a line, with secrets masked. Returns false once the collector is full. */
  readonly add: (line: LogLine) => boolean
  readonly oldestFirst: () => readonly LogLine[]
}

export const MAX_LINE_LENGTH = 2_000

/** Creates an empty collector that holds up to `lines` lines and `bytes` bytes of text. */
export const createLogLineCollector = (
  limits: Pick<ToAgentBody<'logs.search'>, 'lines' | 'bytes'>,
): LogLineCollector => {
  const lines: LogLine[] = []
  let bytes = 0
  return {
    add: (line) => {
      const text = maskLine(line.text.slice(0, MAX_LINE_LENGTH))
      lines.push({ ...line, text })
      bytes += Buffer.byteLength(text)
      return lines.length < limits.lines && bytes < limits.bytes
    },
    oldestFirst: () => lines.toReversed().toSorted((a, b) => a.at - b.at),
  }
}

/** A PEM key spans several log lines, and the middle ones can only be recognized by being pure base64. */
const maskLine = (text: string): string =>
  /^[A-Za-z0-9+/]{32,}={0,2}$/.test(text) ? '[secret]' : redactSecrets(text, [])
