import { formatDuration } from '@drover/protocol/summary'

/** Formats the time since `at`, e.g. `3 min ago`, or `never` for null. */
export const formatAge = (now: number, at: number | null): string =>
  at === null ? 'never' : `${formatDuration(now - at)} ago`

/** Formats a time in UTC, e.g. `2027-03-01T14:05:09Z`. */
export const formatUtcSecond = (at: number): string => `${new Date(at).toISOString().slice(0, 19)}Z`

/** Formats microseconds as milliseconds, e.g. 0.4 ms or 24 ms. */
export const formatLatency = (us: number): string => `${(us / 1000).toFixed(us < 10_000 ? 1 : 0)} ms`

/** Formats an interval in the largest unit that divides it, e.g. 90 s, 1 min or 1 h. */
export const formatInterval = (ms: number): string => {
  const units = [
    [86_400_000, 'd'],
    [3_600_000, 'h'],
    [60_000, 'min'],
    [1000, 's'],
  ] as const
  const [size, unit] = units.find(([one]) => ms >= one && ms % one === 0) ?? [1, 'ms']
  return `${String(ms / size)} ${unit}`
}
