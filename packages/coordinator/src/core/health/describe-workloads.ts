import type { LossOutcome } from '@drover/protocol/inspections'
import { formatDuration, formatList, type LostWorkload, pluralize } from '@drover/protocol/summary'
import { formatFirst } from '../planner/cluster-state/names.ts'

/** `remedies` has what to do about an outcome. */
type DescribeOptions = {
  readonly host: string
  readonly maxNames: number
  readonly remedies?: Partial<Readonly<Record<LossOutcome, string>>>
}

const describeDelay = (workloads: readonly LostWorkload[]): string => {
  const all = workloads.map(({ evictionSeconds }) => evictionSeconds ?? 0)
  const longest = Math.max(...all)
  if (longest === 0) return ''
  const delays = new Set([Math.min(...all), longest].map((seconds) => formatDuration(seconds * 1000)))
  return `, ${[...delays].join(' to ')} after the Node turns NotReady`
}

/**
 * The label of each outcome, in display order. Outcomes that need attention come first, so that a shortened
 * alert still includes them.
 */
const labelsOf = (host: string): Readonly<Record<LossOutcome, string>> => ({
  held: `Waiting for ${host}, because their pods may still run there`,
  'local-volume': `Waiting for ${host}, because their data is only there`,
  'no-node': `Waiting for ${host}, because no other Node fits them`,
  'not-evicted': `Waiting for ${host}, because their pods tolerate a dead Node`,
  moves: 'Returning by themselves on other hosts',
  starting: 'Already starting on other hosts',
  'no-controller': 'Not replaced, because they have no controller',
  'job-fails': 'Not retried',
  operator: 'Replaced only if their operator does so',
})

const SERVICES = { dns: 'cluster DNS', ingress: 'the ingress controller' } as const

const nameOf = ({ name, service, readyElsewhere }: LostWorkload): string => {
  if (readyElsewhere > 0) return `${name} (${pluralize(readyElsewhere, 'pod')} still ready)`
  return service === null ? name : `${name} (${SERVICES[service]})`
}

/** Returns one line for each outcome, which names its workloads. */
export const describeOutcomes = (
  workloads: readonly LostWorkload[],
  { host, maxNames, remedies = {} }: DescribeOptions,
): readonly string[] =>
  Object.entries(labelsOf(host)).flatMap(([outcome, label]) => {
    const own = workloads.filter((one) => one.outcome === outcome)
    if (own.length === 0) return []
    const names = formatFirst(own.map(nameOf), maxNames)
    const remedy = remedies[outcome as LossOutcome]
    return `${label}${describeDelay(own)}: ${names}.${remedy === undefined ? '' : ` ${remedy}`}`
  })

/**
 * Names what has no ready pod, such as `cluster DNS and 2 other workloads`, or returns null if there is
 * nothing. `isPartial` means that the list was cut short.
 */
export const describeStopped = (workloads: readonly LostWorkload[], isPartial: boolean): string | null => {
  const stopped = workloads.filter(({ readyElsewhere }) => readyElsewhere === 0)
  const services = Object.entries(SERVICES).flatMap(([service, text]) =>
    stopped.some((one) => one.service === service) ? [text] : [],
  )
  const others = stopped.filter(({ service }) => service === null).length
  const count = pluralize(others, services.length === 0 ? 'workload' : 'other workload')
  const parts = others === 0 ? services : [...services, isPartial ? `at least ${count}` : count]
  return parts.length === 0 ? null : formatList(parts)
}
