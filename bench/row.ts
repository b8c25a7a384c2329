import type { FaultSiteName } from '../test/lab/faults/fault.ts'

/** What the command line chose for the parts that take options. */
export type BenchOptions = {
  readonly faults: readonly string[]

  readonly site: FaultSiteName | undefined
  readonly minutes: number | undefined
  readonly runs?: number
  /**
   * The size of the simulated fleet and of each of its clusters, and the path that the names of profiles
   * start with.
   */
  readonly hosts?: number | undefined
  readonly clusterSize?: number | undefined
  readonly profile?: string | undefined
}

/**
 * One row of the results table. `limit` is the budget, `ratio` compares two values from the same run, and
 * `k3s` names the k3s that was used.
 */
export type BenchRow = {
  readonly name: string
  readonly value: string
  readonly limit?: string
  readonly ratio?: string
  readonly k3s?: string
}

export const formatMegabytes = (value: number): string => `${value.toFixed(1)} MB`

/** Returns the median of an odd number of values. */
export const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN
