import { expect, it } from 'vitest'
import { formatUtcDate } from './format-text.ts'

it('formats a time as its UTC date', () => {
  expect(formatUtcDate(Date.parse('2026-12-31T23:59:59Z'))).toBe('2026-12-31')
  expect(formatUtcDate(Date.parse('2027-01-01T00:30:00+01:00'))).toBe('2026-12-31')
})
