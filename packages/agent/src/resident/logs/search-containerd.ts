import { type ToAgentBody, K3S_LAYOUT } from '@drover/protocol'
import { parseContainerdLog } from '../../core/logs/containerd-lines.ts'
import type { LogSources } from '../../host/log-sources.ts'
import { absolutePath, joinPath } from '../../host/path.ts'
import { type LogSearchResult, createLogLineCollector } from './line-collector.ts'

const CONTAINERD_DIR = absolutePath(`${K3S_LAYOUT.data}/agent/containerd`)
/** Only the tail of the log is read, because the file can reach 50 MB. */
const MAX_TAIL_BYTES = 2_097_152
const EMPTY_TAIL = { text: '', isComplete: true }

/** Returns the last lines that containerd wrote to its own log file after `since`. */
export const searchContainerd = async (
  sources: LogSources,
  request: ToAgentBody<'logs.search'>,
  since: number,
): Promise<LogSearchResult> => {
  const { text, isComplete: isWhole } =
    (await sources.tail(joinPath(CONTAINERD_DIR, 'containerd.log'), MAX_TAIL_BYTES)) ?? EMPTY_TAIL
  const all = parseContainerdLog(text)
  const newest = createLogLineCollector(request)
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
  (await sources.list(CONTAINERD_DIR))?.some((name) => name.startsWith('containerd-')) ?? false
