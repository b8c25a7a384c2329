import { type Finding, lineEnd, say, type Time } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { dayOf } from '../day-of.ts'

const DAY = 86_400_000
const SOON = 90 * DAY
const URGENT = 30 * DAY

/** Reports a cluster whose k3s minor version has reached, or will soon reach, its end of life. */
export const findEndingLine = ({ name, spec }: ClusterRow, now: Time): readonly Finding[] => {
  const at = lineEnd(spec.k3s.version)
  if (at === null || at > now + SOON) return []
  const [line = '', minor = ''] = /^v\d+\.(\d+)/.exec(spec.k3s.version) ?? []
  const said = say('finding.line-ends', {
    cluster: name,
    line,
    date: dayOf(at),
    next: `v1.${String(Number(minor) + 1)}`,
  })
  return [{ level: at < now + URGENT ? 'asks' : 'note', said, on: [] }]
}
