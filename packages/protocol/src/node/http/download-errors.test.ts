import { describe, expect, it } from 'vitest'
import { parseRetryAfter } from '../../net/http-responses.ts'
import { busyRetryDelayMs, isPermanentDownloadError, DownloadStatusError } from './download-errors.ts'

const URL_ = new URL('https://mirror.example/k3s')
const statusError = (status: number, afterMs: number | null = null): DownloadStatusError =>
  new DownloadStatusError(URL_, status, afterMs)

it('parses Retry-After in seconds and as a date', () => {
  const now = Date.UTC(2026, 0, 1)
  expect(
    ['120', ' 5 ', 'Thu, 01 Jan 2026 00:01:00 GMT', 'Wed, 31 Dec 2025 00:00:00 GMT', 'soon', undefined].map(
      (header) => parseRetryAfter(header, now),
    ),
  ).toEqual([120_000, 5_000, 60_000, 0, null, null])
})

describe('download error statuses', () => {
  it('treats 4xx statuses as permanent, except 408, 425 and 429', () => {
    expect(
      [400, 401, 403, 404, 410, 408, 425, 429, 500, 503].filter((status) =>
        isPermanentDownloadError(statusError(status)),
      ),
    ).toEqual([400, 401, 403, 404, 410])
    expect(isPermanentDownloadError(new Error('cut off'))).toBe(false)
  })

  it('a download waits for a busy server per Retry-After or with backoff, up to ten minutes in all', () => {
    expect(busyRetryDelayMs(statusError(429, 30_000), 0)).toBe(30_000)
    expect([0, 5_000, 10_000, 300_000].map((waited) => busyRetryDelayMs(statusError(503), waited))).toEqual([
      5_000, 5_000, 10_000, 300_000,
    ])
    expect(busyRetryDelayMs(statusError(429, 3_600_000), 0)).toBeNull()
    expect(busyRetryDelayMs(statusError(408), 400_000)).toBeNull()
    expect(busyRetryDelayMs(statusError(500), 0)).toBeNull()
  })

  it("a download error's message includes the server's Retry-After delay", () => {
    expect(statusError(429, 3_600_000).message).toBe(
      'mirror.example returned 429 (too many requests), try again in 3600 s',
    )
  })
})
