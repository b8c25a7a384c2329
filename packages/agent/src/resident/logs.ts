import {
  K3S_LAYOUT,
  type LogLine,
  type LogStart,
  redactSecrets,
  type ToAgentBody,
  type ToCoordinatorBody,
} from '@drover/protocol'
import {
  JOURNAL_ENTRY_FIELDS,
  type JournalEntry,
  parseContainerdLog,
  parseJournalEntry,
} from '../core/logs/log-entries.ts'
import { createComponentFilter } from '../core/logs/component-filter.ts'
import type { LogSources } from '../host/log-sources.ts'
import { absolutePath, joinPath } from '../host/path.ts'
import { createSecretMask, type SecretMask } from '../core/secret-mask.ts'
import type { ToolsReader } from '../host/tools.ts'
import { parseMaskedValues, SECRET_MASKS_FILE } from '../host/read/secret-mask.ts'

/** The budget of one chunk in bytes of JSON and in items. The protocol allows 32 KiB and 1000 items. */
const MAX_CHUNK_BYTES = 24_000
const MAX_CHUNK_ITEMS = 1_000

/** Splits items into chunks that each fit in a frame. An empty list gives one empty chunk. */
const splitIntoChunks = <T>(items: readonly T[]): readonly (readonly T[])[] => {
  const chunks: T[][] = [[]]
  let size = 0
  let count = 0
  for (const item of items) {
    const bytes = Buffer.byteLength(JSON.stringify(item)) + 1
    if (count === MAX_CHUNK_ITEMS || (size + bytes > MAX_CHUNK_BYTES && size > 0)) {
      chunks.push([])
      size = 0
      count = 0
    }
    chunks.at(-1)?.push(item)
    size += bytes
    count += 1
  }
  return chunks
}

const MAX_FILE_BYTES = 1_048_576

/** Returns the mask for the named secrets that log lines may quote. */
export const readLogMask = async (sources: Pick<LogSources, 'tail'>): Promise<SecretMask> =>
  createSecretMask(parseMaskedValues((await sources.tail(SECRET_MASKS_FILE, MAX_FILE_BYTES))?.text))

/** Matching log lines, oldest first. See the `logs.found` message. */
type LogSearchResult = {
  readonly lines: readonly LogLine[]
  readonly more: boolean
  readonly begins: LogStart | null
}

/** Collects log lines from newest to oldest until a limit is reached. */
type LogLineCollector = {
  /** Adds a line, with secrets masked. Returns false once the collector is full. */
  readonly add: (line: LogLine) => boolean
  readonly oldestFirst: () => readonly LogLine[]
}

const MAX_LINE_LENGTH = 2_000

/** Creates an empty collector that holds up to `lines` lines and `bytes` bytes of text. */
const createLogLineCollector = (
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

const CONTAINERD_DIR = absolutePath(`${K3S_LAYOUT.data}/agent/containerd`)
/** Only the tail of the log is read, because the file can reach 50 MB. */
const MAX_TAIL_BYTES = 2_097_152
const EMPTY_TAIL = { text: '', isComplete: true }

/** Returns the last lines that containerd wrote to its own log file after `since`. */
const searchContainerd = async (
  sources: LogSources,
  request: ToAgentBody<'logs.search'>,
  since: number,
): Promise<LogSearchResult> => {
  const { text, isComplete } =
    (await sources.tail(joinPath(CONTAINERD_DIR, 'containerd.log'), MAX_TAIL_BYTES)) ?? EMPTY_TAIL
  const all = parseContainerdLog(text)
  const newest = createLogLineCollector(request)
  const recent = all.filter(({ at }) => at >= since)
  const hasRoom = recent.toReversed().every(newest.add)
  const isAll = hasRoom && recent.length === all.length
  return {
    lines: newest.oldestFirst(),
    more: !hasRoom || (isAll && !isComplete),
    begins:
      isAll && isComplete && (await hasOlderFiles(sources)) ? { at: all[0]?.at ?? since, why: 'file' } : null,
  }
}

/** True if rotated containerd log files exist. k3s rotates the log when it reaches 50 MB. */
const hasOlderFiles = async (sources: LogSources): Promise<boolean> =>
  (await sources.list(CONTAINERD_DIR))?.some((name) => name.startsWith('containerd-')) ?? false

/**
 * Returns the last log lines of one k3s component, with secrets masked, in chunks that each fit in a frame.
 * The last chunk says whether older lines exist.
 */
export const searchLogs = async (
  sources: LogSources,
  request: ToAgentBody<'logs.search'>,
  now: number,
): Promise<readonly ToCoordinatorBody<'logs.found'>[]> => {
  const since = request.sinceS === null ? 0 : now - request.sinceS * 1000
  const search = request.component === 'containerd' ? searchContainerd : searchJournal
  const { lines, ...end } = await search(sources, request, since)
  const mask = await readLogMask(sources)
  const masked = lines.map((line) => ({ ...line, text: mask(line.text).slice(0, MAX_LINE_LENGTH) }))
  return splitIntoChunks(masked).map((part, index, all) => ({
    re: request.id,
    lines: [...part],
    end: index === all.length - 1 ? end : null,
  }))
}

const JOURNALCTL_ARGS = ['-q', '--no-pager', '-a', '-o', 'json', `--output-fields=${JOURNAL_ENTRY_FIELDS}`]

const searchJournal = async (
  sources: LogSources,
  request: ToAgentBody<'logs.search'>,
  since: number,
): Promise<LogSearchResult> => {
  const newest = createLogLineCollector(request)
  const filter = createComponentFilter(request.component)
  const units = ['-u', 'k3s.service', '-u', 'k3s-agent.service']
  const from = since === 0 ? [] : [`--since=@${String(Math.floor(since / 1000))}`]
  const { end, stderr } = await sources.lines(
    'journalctl',
    [...JOURNALCTL_ARGS, ...units, '-r', ...from],
    (line) => {
      const entry = parseJournalEntry(line)
      return entry === null || filter(entry).every(newest.add)
    },
  )
  if (stderr !== '' && newest.oldestFirst().length === 0) newest.add(stderrLine(stderr))
  const more = end !== 'complete'
  return { lines: newest.oldestFirst(), more, begins: more ? null : await findJournalStart(sources, since) }
}

const stderrLine = (stderr: string): LogLine => ({ at: Date.now(), text: stderr.trim(), kind: 'sure' })

/**
 * Returns the start of the host's journal if it is later than the start of the requested range, otherwise
 * null.
 */
const findJournalStart = async (sources: LogSources, since: number): Promise<LogStart | null> => {
  const isPersistent = sources.keepsJournal()
  if (since === 0 && isPersistent) return null
  const first: JournalEntry[] = []
  await sources.lines('journalctl', JOURNALCTL_ARGS, (line) => {
    const entry = parseJournalEntry(line)
    if (entry !== null) first.push(entry)
    return entry === null
  })
  const at = first[0]?.at ?? 0
  return at > since ? { at, why: isPersistent ? 'age' : 'boot' } : null
}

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
    ...(request.unit === 'kernel' ? ['-t', 'kernel'] : ['-u', `${request.unit}.service`]),
    ...(request.previous === true ? ['-b', '-1'] : []),
    '-n',
    String(request.lines),
    '-o',
    'short-iso',
    '--no-pager',
    '-q',
  ]
  const { stdout, stderr, code } = await tools.read('journalctl', args)
  // journalctl fails if it has no previous boot.
  const error = request.previous === true ? '' : stderr
  const text = redactSecrets(mask(code === 0 ? stdout : error), [])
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
