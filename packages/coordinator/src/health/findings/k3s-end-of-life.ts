import { type Finding, endOfLifeOf, createMessage, type Time } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import { formatUtcDate } from '../../system/format-date.ts'

const DAY_MS = 86_400_000
const NOTICE_MS = 90 * DAY_MS
const URGENT_MS = 30 * DAY_MS

/** Reports a cluster whose k3s minor version has reached, or will soon reach, its end of life. */
export const findK3sEndOfLife = ({ name, spec }: ClusterRow, now: Time): readonly Finding[] => {
  const at = endOfLifeOf(spec.k3s.version)
  if (at === null || at > now + NOTICE_MS) return []
  const [line = '', minor = ''] = /^v\d+\.(\d+)/.exec(spec.k3s.version) ?? []
  const message = createMessage('finding.line-ends', {
    cluster: name,
    line,
    date: formatUtcDate(at),
    next: `v1.${String(Number(minor) + 1)}`,
  })
  return [{ level: at < now + URGENT_MS ? 'asks' : 'note', said: message, on: [] }]
}
