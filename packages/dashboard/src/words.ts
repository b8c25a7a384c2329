import type { LiveCluster, LiveHost } from '@drover/protocol'
import {
  count,
  hasFailed,
  heardOf,
  type Mark,
  render,
  SILENT_AFTER,
  tellingWaits,
  waitText,
} from '@drover/protocol/say'

const two = (number: number): string => String(number).padStart(2, '0')
const MONTHS = 'JanFebMarAprMayJunJulAugSepOctNovDec'

/** Formats a time as `07:04` or `07:04:12` in the viewer's time zone. */
export const timeOfDay = (at: number, hasSeconds = false): string => {
  const date = new Date(at)
  return [date.getHours(), date.getMinutes(), ...(hasSeconds ? [date.getSeconds()] : [])].map(two).join(':')
}

const dateOf = (at: number, now: number): string => {
  const date = new Date(at)
  const year = date.getFullYear() === new Date(now).getFullYear() ? '' : ` ${String(date.getFullYear())}`
  return `${String(date.getDate())} ${MONTHS.substring(date.getMonth() * 3, date.getMonth() * 3 + 3)}${year}`
}

/** Formats a date as `Today`, `Yesterday` or `2 Dec`. */
export const dayOf = (at: number, now: number): string => {
  const [date, yesterday] = [dateOf(at, now), new Date(now).setDate(new Date(now).getDate() - 1)]
  if (date === dateOf(now, now)) return 'Today'
  return date === dateOf(yesterday, now) ? 'Yesterday' : date
}

/** Formats a time as `07:04`, prefixed with the date unless it is today. */
export const moment = (at: number, now: number, hasSeconds = false): string =>
  `${dayOf(at, now) === 'Today' ? '' : `${dateOf(at, now)}, `}${timeOfDay(at, hasSeconds)}`

/** Formats a size as rounded MB or GB. */
export const size = (mb: number): string =>
  mb < 1_000 ? `${String(Math.round(mb))} MB` : `${String(Math.round(mb / 1_024))} GB`

/** Formats a host's hardware as `4 CPUs, 8 GB`. */
export const hardwareOf = ({ cpus, memoryMb }: LiveHost): string =>
  cpus === 0 ? 'being inspected' : `${count(cpus, 'CPU')}, ${size(memoryMb)}`

export const capital = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** A host's status icon and short status text. The icon is null when there is nothing to report. */
export type Status = readonly [Mark | null, string]

const awayStatus = (host: LiveHost, since: number, now: number): Status => {
  const seen = `last seen ${moment(since, now, true)}`
  if (now - since < SILENT_AFTER) return ['wait', `reconnecting; ${seen}`]
  return [heardOf(host) === 'down' ? 'lost' : 'silent', `${heardOf(host)}; ${seen}`]
}

/** Describes the step that is running on the host, or else its current wait, or else `idle`. */
export const statusOf = (host: LiveHost, waits: LiveCluster['waits'], now: number): Status => {
  const { state, silentSince, does, k3s, cluster, name } = host
  if (state !== 'active') return ['ask', state === 'pending' ? 'waiting to be let in' : state]
  if (silentSince !== null) return awayStatus(host, silentSince, now)
  if (does !== null) return ['work', render(does)]
  if (hasFailed(host))
    return ['lost', [`k3s ${String(k3s)}`, ...(host.fatal === null ? [] : [host.fatal])].join(': ')]
  const wait = tellingWaits(waits).find(({ on }) => on.includes(name))
  if (wait !== undefined) return ['wait', waitText(wait, now)]
  return [null, cluster === null ? 'free' : 'idle']
}

const distance = (a: string, b: string): number => {
  let row = Array.from({ length: b.length + 1 }, (_, at) => at)
  for (let from = 0; from < a.length; from += 1) {
    const next = [from + 1]
    for (let to = 0; to < b.length; to += 1)
      next.push(
        Math.min((row[to + 1] ?? 0) + 1, (next[to] ?? 0) + 1, (row[to] ?? 0) + (a[from] === b[to] ? 0 : 1)),
      )
    row = next
  }
  return row.at(-1) ?? 0
}

/** Returns the name closest to the typed one, for a "did you mean" hint. */
export const nearest = (typed: string, names: readonly string[]): string | undefined =>
  names.map((name) => [distance(typed, name), name] as const).toSorted(([a], [b]) => a - b)[0]?.[1]
