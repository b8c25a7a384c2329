import { describe, expect, it } from 'vitest'
import { editDistance, closestMatch } from './closest-match.ts'

describe('edit distance', () => {
  it.each([
    ['', '', 0],
    ['abc', '', 3],
    ['abc', 'abc', 0],
    ['abc', 'abd', 1],
    ['abc', 'acb', 1],
    ['kitten', 'sitting', 3],
  ])('measures the distance from %s to %s as %i', (a, b, distance) => {
    expect(editDistance(a, b)).toBe(distance)
    expect(editDistance(b, a)).toBe(distance)
  })

  it('finds the closest word ignoring case and dashes, or null if none is close', () => {
    expect(closestMatch('apiendpoint', ['apiEndpoint', 'agents'])).toBe('apiEndpoint')
    expect(closestMatch('tls_sans', ['tlsSans'])).toBe('tlsSans')
    expect(closestMatch('ulrs', ['pin', 'urls'])).toBe('urls')
    expect(closestMatch('x', ['apiEndpoint', 'agents'])).toBeNull()
    expect(closestMatch('a', [])).toBeNull()
  })
})
