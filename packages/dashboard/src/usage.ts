import type { HostOverview, ResourceUsage } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { formatMegabytes } from './format.ts'

/** The usage of each host, by name. A host is missing until its usage has been loaded. */
export type UsageByHost = ReadonlyMap<string, ResourceUsage | null>

/** The used share of a resource, and its capacity as text. */
export type Gauge = { readonly percent: number; readonly capacity: string }

/** The CPU, memory and disk gauges of some hosts, and how many of the hosts they cover. */
type UsageTotal = { readonly gauges: readonly Gauge[]; readonly known: number }

/** Adds up the usage of the hosts that are connected and report it. CPU is weighted by the number of CPUs. */
export const totalUsage = (hosts: readonly HostOverview[], usages: UsageByHost): UsageTotal => {
  const known = hosts.flatMap(({ name, cpus, silentSince }) => {
    const usage = silentSince === null ? usages.get(name) : null
    return usage ? { ...usage, cpus, busyCpus: (cpus * usage.cpuPercent) / 100 } : []
  })
  type Field = keyof (typeof known)[number]
  const sum = (field: Field): number => known.reduce((total, one) => total + one[field], 0)
  const gauge = (used: Field, all: Field, format: (amount: number) => string): Gauge => ({
    percent: Math.min(100, Math.round((100 * sum(used)) / Math.max(1, sum(all)))),
    capacity: format(sum(all)),
  })
  const gauges = [
    gauge('busyCpus', 'cpus', (cpus) => pluralize(cpus, 'CPU')),
    gauge('memoryUsedMb', 'memoryMb', formatMegabytes),
    gauge('diskUsedMb', 'diskMb', formatMegabytes),
  ]
  return { gauges: known.length === 0 ? [] : gauges, known: known.length }
}
