import { expect, it } from 'vitest'
import { type AttemptOutcome, createUrlRotation } from './url-rotation.ts'

const URLS = ['https://a', 'https://b', 'https://c']
const DOWN: AttemptOutcome = { cause: { code: 'unreachable', detail: '' }, retryAfterMs: 0, openMs: 0 }
const ENDED: AttemptOutcome = { ...DOWN, openMs: 10 }

const play = (...outcomes: readonly AttemptOutcome[]) => {
  const rotation = createUrlRotation(60_000)
  return outcomes.map((outcome) => {
    const url = rotation.pick(URLS)
    return { url, delayMs: rotation.delayAfter(outcome, { url, count: URLS.length }) }
  })
}

it('tries every address before it backs off', () => {
  const attempts = play(DOWN, DOWN, DOWN, DOWN)
  expect(attempts.map(({ url }) => url)).toEqual([...URLS, URLS[0]])
  expect(attempts.map(({ delayMs }) => delayMs >= 1_000)).toEqual([false, false, true, false])
})

it('waits as long as a refusal asks, also with addresses left', () => {
  const refused: AttemptOutcome = {
    cause: { code: 'refused', refuse: 'revoked' },
    retryAfterMs: 0,
    openMs: 0,
  }
  expect(play(refused)[0]?.delayMs).toBeGreaterThan(3_600_000)
})

it('returns to the same address after a session, unless that one timed out', () => {
  expect(play(ENDED, DOWN)[1]?.url).toBe('https://a')
  expect(play({ ...ENDED, hasTimedOut: true }, DOWN)[1]?.url).toBe('https://b')
})

it('forgets its backoff after a session at another address', () => {
  const outage = Array.from({ length: 31 }, () => DOWN)
  expect(play(ENDED, ...outage, ENDED).at(-1)?.delayMs).toBeLessThan(2_000)
})
