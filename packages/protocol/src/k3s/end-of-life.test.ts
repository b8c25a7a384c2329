import { expect, it } from 'vitest'
import { endOfLifeOf } from './version.ts'

/** The dates are from kubernetes.io/releases, except that the published date for 1.34 is one day earlier. */
it.each([
  ['v1.31.4+k3s1', '2025-10-28'],
  ['v1.32.9+k3s1', '2026-02-28'],
  ['v1.34.2+k3s1', '2026-10-28'],
  ['v1.36.2+k3s1', '2027-06-28'],
  ['v1.37.0+k3s1', '2027-10-28'],
])('k3s %s reaches end of life on %s', (version, day) =>
  expect(new Date(endOfLifeOf(version) ?? 0).toISOString().slice(0, 10)).toBe(day),
)

it('k3s versions before 1.30 have no estimated end-of-life date', () =>
  expect(endOfLifeOf('v1.29.3+k3s1')).toBeNull())
