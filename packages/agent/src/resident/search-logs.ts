import type { ForAgent, FromAgent, LogBegin, LogLine } from '@drover/protocol'
import { ENTRY_FIELDS, type JournalEntry, readEntry } from '../core/logs/journal-entry.ts'
import { siftFor } from '../core/logs/sift.ts'
import type { LogSources } from '../host/log-sources.ts'
import { cutToChunks } from './cut-to-chunks.ts'
import { type LogsFound, newestLines } from './newest-lines.ts'
import { searchContainerd } from './search-containerd.ts'

/**
 * Returns the last log lines of one k3s component, with secrets masked, in chunks that each fit in a frame.
 * The last chunk says whether older lines exist.
 */
export const searchLogs = async (
  sources: LogSources,
  asked: ForAgent<'logs.search'>,
  now: number,
): Promise<readonly FromAgent<'logs.found'>[]> => {
  const since = asked.sinceS === null ? 0 : now - asked.sinceS * 1000
  const search = asked.component === 'containerd' ? searchContainerd : searchJournal
  const { lines, ...end } = await search(sources, asked, since)
  return cutToChunks(lines).map((part, index, all) => ({
    re: asked.id,
    lines: [...part],
    end: index === all.length - 1 ? end : null,
  }))
}

const JOURNAL = ['-q', '--no-pager', '-a', '-o', 'json', `--output-fields=${ENTRY_FIELDS}`]

const searchJournal = async (
  sources: LogSources,
  asked: ForAgent<'logs.search'>,
  since: number,
): Promise<LogsFound> => {
  const newest = newestLines(asked)
  const sift = siftFor(asked.component)
  const units = ['-u', 'k3s.service', '-u', 'k3s-agent.service']
  const from = since === 0 ? [] : [`--since=@${String(Math.floor(since / 1000))}`]
  const { end, stderr } = await sources.lines('journalctl', [...JOURNAL, ...units, '-r', ...from], (line) => {
    const entry = readEntry(line)
    return entry === null || sift(entry).every(newest.add)
  })
  if (stderr !== '' && newest.oldestFirst().length === 0) newest.add(complaint(stderr))
  const more = end !== 'whole'
  return { lines: newest.oldestFirst(), more, begins: more ? null : await journalBegin(sources, since) }
}

const complaint = (stderr: string): LogLine => ({ at: Date.now(), text: stderr.trim(), kind: 'sure' })

/**
 * Returns the start of the host's journal if it is later than the start of the requested range, otherwise
 * null.
 */
const journalBegin = async (sources: LogSources, since: number): Promise<LogBegin | null> => {
  const isKept = sources.keepsJournal()
  if (since === 0 && isKept) return null
  const first: JournalEntry[] = []
  await sources.lines('journalctl', JOURNAL, (line) => {
    const entry = readEntry(line)
    if (entry !== null) first.push(entry)
    return entry === null
  })
  const at = first[0]?.at ?? 0
  return at > since ? { at, why: isKept ? 'age' : 'boot' } : null
}
