import { expect, it } from 'vitest'
import { createTokenBucket } from './token-bucket.ts'

it('a token bucket allows a burst, then the refill rate, and never holds more than the burst', () => {
  const bucket = createTokenBucket({ perSecond: 2, burst: 3 })
  const took = (now: number, times: number): number =>
    Array.from({ length: times }, () => bucket.take(now)).filter(Boolean).length
  expect(took(1_000, 5)).toBe(3)
  expect(took(1_499, 1)).toBe(0)
  expect(took(2_000, 5)).toBe(2)
  expect(took(900_000, 9)).toBe(3)
})

it('refund adds one token to the bucket, but never beyond the burst', () => {
  const bucket = createTokenBucket({ perSecond: 0, burst: 2 })
  bucket.refund(0)
  expect([bucket.take(0), bucket.take(0), bucket.take(0)]).toEqual([true, true, false])
  bucket.refund(0)
  expect([bucket.take(0), bucket.take(0)]).toEqual([true, false])
})

it('take removes nothing if the bucket has too few tokens, and a backwards clock adds none', () => {
  const bucket = createTokenBucket({ perSecond: 1, burst: 10 })
  expect(bucket.take(5_000, 11)).toBe(false)
  expect(bucket.take(5_000, 10)).toBe(true)
  expect(bucket.take(1_000)).toBe(false)
  expect(bucket.isFull(11_000)).toBe(true)
})

it('a token bucket reports the time until its next token is available', () => {
  const bucket = createTokenBucket({ perSecond: 0.5, burst: 1 })
  expect([bucket.wait(0), bucket.take(0), bucket.wait(0), bucket.wait(1500), bucket.wait(2000)]).toEqual([
    0,
    true,
    2000,
    500,
    0,
  ])
  const dry = createTokenBucket({ perSecond: 0, burst: 1 })
  expect([dry.take(0), dry.wait(9_000)]).toEqual([true, Infinity])
})
