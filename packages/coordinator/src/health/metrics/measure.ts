import type { ClusterOverview, HostOverview, NotificationChannelResponse, Overview } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { BackupFacts } from '../backup-status/summary.ts'
import type { ClusterHealth } from '../cluster-health.ts'

export type Labels = Readonly<Record<string, string>>
/** A value that changes with time alone is given as a function of the time, so that the sample can be cached. */
export type Sample = readonly [Labels, number | ((now: number) => number)]

export type MeasuredCluster = ClusterHealth & { readonly entry: ClusterOverview }

/**
 * The input for measuring one cluster. If `cluster` is null, the coordinator and the free hosts are measured
 * instead.
 */
export type Source = {
  readonly context: Pick<Context, 'state' | 'keys' | 'now' | 'wallTime'>
  readonly cluster: MeasuredCluster | null
  readonly hosts: readonly HostOverview[]
  readonly backups: BackupFacts
  readonly overview: Overview
  readonly channels: readonly NotificationChannelResponse[]
  readonly now: number
}
export type Measure = (source: Source) => readonly Sample[]
export type Gauges = Readonly<Record<string, readonly [help: string, measure: Measure]>>

/** A missing value has no sample. */
export type Values = number | null | undefined | readonly Sample[]

export const withLabels = (labels: Labels, values: Values): readonly Sample[] =>
  typeof values === 'number'
    ? [[labels, values]]
    : (values ?? []).map(([more, value]) => [{ ...labels, ...more }, value])

/** The samples of the coordinator and the free hosts have an empty `cluster`. */
export const perOwner =
  (measure: (source: Source) => Values): Measure =>
  (source) =>
    withLabels({ cluster: source.cluster?.row.name ?? '' }, measure(source))

export const perCluster = (measure: (cluster: MeasuredCluster, source: Source) => Values): Measure =>
  perOwner((source) => source.cluster && measure(source.cluster, source))

export const ofCoordinator =
  (measure: Measure): Measure =>
  (source) =>
    source.cluster === null ? measure(source) : []
