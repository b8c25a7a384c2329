import { describe, expect, it } from 'vitest'
import { parseSpec } from '../parse/parse-spec.ts'

const faultsOf = (snapshots: string): readonly string[] =>
  parseSpec(`cluster: prod\nk3s: { version: v1.36.2+k3s1 }\nservers: {}\n${snapshots}\n`).faults.map(
    ({ line, path, reason, nearest }) =>
      `${String(line)} ${path}: ${reason}${nearest === null ? '' : ` (${nearest})`}`,
  )
const CRON =
  'must be a cron expression with five fields, using numbers, ranges, lists and steps, and either a day of the month or a weekday, not both'

describe('snapshots in a spec', () => {
  it('enables snapshots by default, and accepts partial settings or false', () => {
    const of = (text: string): unknown =>
      parseSpec(`cluster: prod\nk3s: { version: v1.36.2+k3s1 }\nservers: {}\n${text}\n`).spec?.snapshots
    expect(of('')).toEqual({ schedule: '0 */6 * * *', timeZone: 'UTC', keep: 8, keepDaily: 7 })
    expect(of('snapshots: { timeZone: Europe/Berlin }')).toEqual({
      schedule: '0 */6 * * *',
      timeZone: 'Europe/Berlin',
      keep: 8,
      keepDaily: 7,
    })
    expect(of('snapshots: false')).toBe(false)
    expect(of('snapshots: off')).toBe(false)
    expect(of('snapshots: on')).toEqual(of(''))
  })

  it.each([
    ['snapshots: { schedule: "61 * * * *" }', `4 snapshots.schedule: ${CRON}`],
    ['snapshots: { schedule: "0 0 1 * 1" }', `4 snapshots.schedule: ${CRON}`],
    [
      'snapshots: { timeZone: Europe/Nowhere }',
      "4 snapshots.timeZone: isn't a time zone: use a name such as UTC or Europe/Berlin",
    ],
    [
      'snapshots: { timeZone: "+01:00" }',
      '4 snapshots.timeZone: must be an IANA time zone such as UTC or Europe/Berlin',
    ],
    ['snapshots: { shedule: "0 0 * * *" }', '4 snapshots.shedule: is unknown here (schedule)'],
    ['snapshots: { keep: 0 }', '4 snapshots.keep: must be 1 or more'],
    ['snapshots: 6h', '4 snapshots: must be false, or have schedule, timeZone and keep'],
  ])('spec validation rejects the invalid snapshot setting %s', (text, fault) => {
    expect(faultsOf(text)).toEqual([fault])
  })
})
