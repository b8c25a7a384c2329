import type { ClusterOverview, HostOverview } from '@drover/protocol'
import {
  ensureFullStop,
  pluralize,
  hasK3sFailed,
  describeUnreachableHost,
  isHostDown,
  isHostFree,
  type StatusIconKind,
  formatMessage,
  UNREACHABLE_AFTER_MS,
  withoutRunningStepWaits,
  formatWait,
  editDistance,
} from '@drover/protocol/summary'
import type { RequestError } from './live/api.ts'

const padTwoDigits = (number: number): string => String(number).padStart(2, '0')
const MONTHS = 'JanFebMarAprMayJunJulAugSepOctNovDec'

/** Formats a time as `07:04` or `07:04:12` in the viewer's time zone. */
export const formatTimeOfDay = (at: number, hasSeconds = false): string => {
  const date = new Date(at)
  return [date.getHours(), date.getMinutes(), ...(hasSeconds ? [date.getSeconds()] : [])]
    .map(padTwoDigits)
    .join(':')
}

const formatDate = (at: number, now: number): string => {
  const date = new Date(at)
  const year = date.getFullYear() === new Date(now).getFullYear() ? '' : ` ${String(date.getFullYear())}`
  return `${String(date.getDate())} ${MONTHS.substring(date.getMonth() * 3, date.getMonth() * 3 + 3)}${year}`
}

export const isSameDay = (a: number, b: number): boolean => formatDate(a, b) === formatDate(b, b)

/**
 * Returns `Today` or `Yesterday`. For any other day it returns `other`, which defaults to a date like `2
 * Dec`.
 */
export const formatDay = (at: number, now: number, other = formatDate(at, now)): string => {
  if (isSameDay(at, now)) return 'Today'
  return isSameDay(at, new Date(now).setDate(new Date(now).getDate() - 1)) ? 'Yesterday' : other
}

/** Formats a time as `07:04`, prefixed with the date unless it is today. */
export const formatDateTime = (at: number, now: number, hasSeconds = false): string =>
  `${isSameDay(at, now) ? '' : `${formatDate(at, now)}, `}${formatTimeOfDay(at, hasSeconds)}`

/** Formats a size as rounded MB or GB. */
export const formatMegabytes = (mb: number): string => {
  if (mb < 1_000) return `${String(Math.round(mb))} MB`
  return mb < 1_024_000 ? `${String(Math.round(mb / 1_024))} GB` : `${(mb / 1_048_576).toFixed(1)} TB`
}

/** Formats a host's hardware as `4 CPUs, 8 GB`. */
export const formatHardware = ({ cpus, memoryMb }: HostOverview): string =>
  cpus === 0 ? 'being inspected' : `${pluralize(cpus, 'CPU')}, ${formatMegabytes(memoryMb)}`

export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** The labels of a form's fields, by their keys in the request's body. */
export type FieldLabels = Readonly<Record<string, string>>

/** Formats a failed request for a person. The remedies of `request.*` are for those who write the request. */
export const formatRequestError = ({ message, problem }: RequestError, labels: FieldLabels = {}): string => {
  const { code = '', remedy = '', requestId = '' } = problem
  const text = message
    .replace(/^\/(\w+)[^:]*/, (_, field: string) => labels[field] ?? field)
    .replace(/^([\w -]+): Invalid (?:input|key|option|string)\b.*/, "$1: this isn't valid")
  const next = code.startsWith('request.') ? '' : remedy
  return `${ensureFullStop(capitalize(text))} ${next}${code === 'internal' ? ` \`${requestId}\`` : ''}`.trim()
}

/** Where a long headline ends, in order of preference: after sentences, before a detail, or between words. */
const HEADLINE_ENDS = [
  /^.{1,120}$/,
  /^.{1,119}\.(?=\s)/,
  /^.{12,119}?[:;](?=\s)/,
  /^.{1,119},(?=\s)/,
  /^.{1,120}(?=\s)/,
]

/** Splits a text into a short headline and the rest, which may be empty. A command is never split. */
export const splitHeadline = (text: string): readonly [string, string] => {
  const masked = text.replaceAll(/`[^`]+`/g, (command) => '_'.repeat(command.length))
  const [head = text] = HEADLINE_ENDS.flatMap((end) => end.exec(masked) ?? [])
  return [text.slice(0, head.length), text.slice(head.length + 1)]
}

/** A host's status icon and short status text. The icon is null when there is nothing to report. */
export type HostStatusLabel = readonly [StatusIconKind | null, string]

const offlineStatus = (host: HostOverview, since: number, now: number): HostStatusLabel => {
  const seen = `last seen ${formatDateTime(since, now, true)}`
  if (host.poweredOff) return ['wait', `powered off; ${seen}`]
  if (host.rebooting) return ['wait', `rebooting; ${seen}`]
  if (now - since < UNREACHABLE_AFTER_MS) return ['wait', `reconnecting; ${seen}`]
  return [isHostDown(host) ? 'lost' : 'silent', `${describeUnreachableHost(host)}; ${seen}`]
}

/** Returns the state of a host's Node as kubectl shows it, or whether a host without a cluster is free. */
export const nodeStatus = (host: HostOverview): string => {
  const { node } = host.others
  if (host.cluster === null) return isHostFree(host) ? 'free' : 'has k3s'
  return node === null ? 'unknown' : capitalize(node)
}

/** Returns true for an approved, connected and free host. */
export const isAvailable = (host: HostOverview): boolean =>
  isHostFree(host) && host.state === 'active' && host.silentSince === null

/** Lists what is worth knowing about a host without being a fault. */
export const maintenanceMarks = ({ cordoned, rebootPending }: HostOverview): readonly string[] => [
  ...(cordoned ? ['cordoned'] : []),
  ...(rebootPending ? ['reboot pending'] : []),
]

/** Formats how many of a cluster's Nodes are Ready, as `4/5 Ready`. */
export const formatReadyCount = (hosts: readonly HostOverview[]): string => {
  const nodes = hosts.map(({ others }) => others.node)
  return nodes.every((node) => node === null)
    ? `${pluralize(hosts.length, 'node')}, state unknown`
    : `${String(nodes.filter((node) => node === 'ready').length)}/${String(hosts.length)} Ready`
}

/**
 * Returns a host's status: the step that is running on it, or else what the coordinator is waiting for on it,
 * or else an idle status such as `free` or `Ready`.
 */
export const hostStatusLabel = (
  host: HostOverview,
  waits: ClusterOverview['waits'],
  now: number,
): HostStatusLabel => {
  const { state, silentSince, does, k3s, name } = host
  if (state !== 'active') return ['ask', state === 'pending' ? 'waiting for approval' : state]
  if (silentSince !== null) return offlineStatus(host, silentSince, now)
  if (does !== null) return ['work', formatMessage(does)]
  if (hasK3sFailed(host))
    return ['lost', [`k3s ${String(k3s)}`, ...(host.fatal === null ? [] : [host.fatal])].join(': ')]
  const wait = withoutRunningStepWaits(waits).find(({ on }) => on.includes(name))
  if (wait !== undefined) return ['wait', formatWait(wait, now)]
  return [null, nodeStatus(host)]
}

/** Returns the name closest to the typed one, for a "did you mean" hint. */
export const closestName = (typed: string, names: readonly string[]): string | undefined =>
  names.map((name) => [editDistance(typed, name), name] as const).toSorted(([a], [b]) => a - b)[0]?.[1]

/** Formats the counts that aren't zero, as `2 done, 1 waiting`. */
export const formatCounts = (counts: Readonly<Record<string, number>>): string =>
  Object.entries(counts)
    .flatMap(([state, count]) => (count === 0 ? [] : `${String(count)} ${state}`))
    .join(', ')
