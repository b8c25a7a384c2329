import { expect, it } from 'vitest'
import { mergeNumbersIntoRanges, withoutNumbers } from './merge-texts.ts'

it('texts that differ only in numbers merge into ranges, leaving versions and IP addresses alone', () => {
  expect(mergeNumbersIntoRanges(['fetched 12 MB of 60', 'fetched 3.5 MB of 60'])).toBe(
    'fetched 3.5 to 12 MB of 60',
  )
  expect(withoutNumbers('k3s v1.36.2 from 10.0.0.11: 3.5 MB')).toBe('k3s v1.36.2 from 10.0.0.11: # MB')
})
