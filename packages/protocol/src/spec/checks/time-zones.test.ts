import { describe, expect, it } from 'vitest'
import { parseSpec } from '../parse/parse-spec.ts'

const specWith = (upgrade: string): ReturnType<typeof parseSpec> =>
  parseSpec(`cluster: prod\nk3s: { version: v1.36.2+k3s1 }\nservers: {}\n${upgrade}\n`)

describe('upgrade in a spec', () => {
  it('a spec has no upgrade section by default, and a partial one gets default values', () => {
    expect(specWith('').spec).not.toHaveProperty('upgrade')
    expect(specWith('upgrade: { window: Sat 02:00-05:00 }').spec?.upgrade).toEqual({
      batch: '10%',
      drain: false,
      window: 'Sat 02:00-05:00',
      timeZone: 'UTC',
    })
    expect(specWith('upgrade: { batch: 25% }').spec?.upgrade?.batch).toBe('25%')
    expect(specWith('upgrade: { batch: 3 }').spec?.upgrade?.batch).toBe(3)
  })

  const BATCH = 'must be a number of agents from 1 to 1000, or a share of them such as 10%'
  const WINDOW =
    'must be a span of hours, with days or without, such as Sat 02:00-05:00 or Mon-Fri 22:00-04:00'
  it.each([
    ['upgrade: { batch: 0 }', `upgrade.batch: ${BATCH}`],
    ['upgrade: { batch: 110% }', `upgrade.batch: ${BATCH}`],
    ['upgrade: { batch: some }', `upgrade.batch: ${BATCH}`],
    ['upgrade: { window: Saturday night }', `upgrade.window: ${WINDOW}`],
    ['upgrade: { window: 02:00 }', `upgrade.window: ${WINDOW}`],
    [
      'upgrade: { window: Sat 02:00-05:00, timeZone: Europe/Nowhere }',
      "upgrade.timeZone: isn't a time zone: use a name such as UTC or Europe/Berlin",
    ],
  ])('spec validation rejects the invalid upgrade setting %s', (text, fault) => {
    expect(specWith(text).faults.map(({ path, reason }) => `${path}: ${reason}`)).toEqual([fault])
  })
})
