import type { LogLine } from '@drover/protocol'

/** Parses containerd's log file. A line without a timestamp inherits the previous line's. */
export const parseContainerdLog = (text: string): readonly LogLine[] => {
  let at = 0
  return text.split('\n').flatMap((line) => {
    if (line === '') return []
    const timestamp = Date.parse(/^time="([^"]+)"/.exec(line)?.[1] ?? '')
    at = Number.isNaN(timestamp) ? at : timestamp
    return [{ at, text: line, kind: 'sure' as const }]
  })
}
