import { describe, expect, it } from 'vitest'
import { OrderSchema } from '../steps/order.ts'
import { OrderIdSchema } from '../base/ids.ts'
import { scheduledJobId, parseScheduledJobId, formatCompactTime } from './scheduled-job-id.ts'

const at = Date.parse('2026-11-21T18:05:00Z')

describe('scheduled job ids', () => {
  it("a scheduled job's id encodes its kind, schedule and planned time, and parses back to them", () => {
    const id = scheduledJobId({ what: 'sched', schedule: 'six-hours', at })
    expect(id).toBe('sched-six-hours-20261121t1805z')
    expect(parseScheduledJobId(id)).toEqual({ what: 'sched', schedule: 'six-hours', at })
    expect(parseScheduledJobId(scheduledJobId({ what: 'prune', schedule: 'a', at }))).toEqual({
      what: 'prune',
      schedule: 'a',
      at,
    })
    expect(formatCompactTime(at)).toBe('20261121t1805z')
  })

  it.each([
    'ord-aaaaaaaaaaaaaaaa',
    'sched-A-20261121t1805z',
    'sched-a-20261121t1805',
    'sched-a-/../b-20261121t1805z',
    'other-a-20261121t1805z',
    `sched-${'a'.repeat(25)}-20261121t1805z`,
  ])('parseScheduledJobId returns null for %s', (id) => {
    expect(parseScheduledJobId(id)).toBeNull()
  })

  it("a step signed by the coordinator can't use the id of a host's scheduled job", () => {
    const id = scheduledJobId({ what: 'sched', schedule: 'a', at })
    expect(OrderIdSchema.safeParse(id).success).toBe(true)
    expect(OrderSchema.shape.id.safeParse(id).success).toBe(false)
    expect(OrderSchema.shape.id.safeParse('ord-aaaaaaaaaaaaaaaa').success).toBe(true)
  })
})
