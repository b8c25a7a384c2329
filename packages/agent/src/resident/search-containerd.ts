import { type ForAgent, K3S } from '@drover/protocol'
import { containerdLines } from '../core/logs/containerd-lines.ts'
import type { LogSources } from '../host/log-sources.ts'
import { absolutePath, below } from '../host/path.ts'
import { type LogsFound, newestLines } from './newest-lines.ts'

const FOLDER = absolutePath(`${K3S.data}/agent/containerd`)
/** Only the tail of the log is read, because the file can reach 50 MB. */
const TAIL = 2_097_152
const NONE = { text: '', isWhole: true }

/** Returns the last lines that containerd wrote to its own log file after `since`. */
export const searchContainerd = async (
  sources: LogSources,
  asked: ForAgent<'logs.search'>,
  since: number,
): Promise<LogsFound> => {
  const { text, isWhole } = (await sources.tail(below(FOLDER, 'containerd.log'), TAIL)) ?? NONE
  const all = containerdLines(text)
  const newest = newestLines(asked)
  const recent = all.filter(({ at }) => at >= since)
  const hasRoom = recent.toReversed().every(newest.add)
  const isAll = hasRoom && recent.length === all.length
  return {
    lines: newest.oldestFirst(),
    more: !hasRoom || (isAll && !isWhole),
    begins:
      isAll && isWhole && (await hasOlderFiles(sources)) ? { at: all[0]?.at ?? since, why: 'file' } : null,
  }
}

/** k3s rotates the log when it reaches 50 MB. */
const hasOlderFiles = async (sources: LogSources): Promise<boolean> =>
  (await sources.list(FOLDER))?.some((name) => name.startsWith('containerd-')) ?? false
