import { describe, expect, it } from 'vitest'
import { SAMPLE_CLUSTER } from '@drover/test/kit/cli/fixtures.ts'
import { renderSchedules } from '../../commands/describe.ts'

const [SCHEDULE] = SAMPLE_CLUSTER.schedules
const now = (SCHEDULE?.lastAt ?? 0) + 3_600_000

describe('renderSchedules', () => {
  it('renderSchedules shows when each schedule last ran and when it runs next', () => {
    expect(renderSchedules(SAMPLE_CLUSTER.schedules, now)).toMatch(
      /^\nSchedules\n {2}HOST +SCHEDULE +WHEN +KEEPS +LAST +NEXT\n {2}node-1 +snapshot +0 \*\/6 \* \* \* UTC +8 +60 min ago +in 5 h\n$/,
    )
  })

  it('renderSchedules shows time offsets and schedules that never ran, and nothing for an empty list', () => {
    const later = SAMPLE_CLUSTER.schedules.map((one) => ({ ...one, offsetS: 1200 }))
    expect(renderSchedules(later, now)).toMatch(/0 \*\/6 \* \* \* UTC \+ 20 min +8 +60 min ago +in 5 h/)
    const never = SAMPLE_CLUSTER.schedules.map((one) => ({ ...one, lastAt: null, nextAt: null }))
    expect(renderSchedules(never, now)).toMatch(/not yet +never\n$/)
    expect(renderSchedules([], now)).toBe('')
  })
})
