import type { ExistingK3s, HostMeasurements, Role } from '@drover/protocol'
import type { K3sFlagValues } from './effective-settings.ts'

/** A host that runs a k3s not yet managed by Drover. */
export type AdoptableHost = Pick<HostMeasurements, 'addresses' | 'defaultInterface'> & {
  readonly name: string
  readonly existing: ExistingK3s
}

/** k3s settings of one host that are to be written as fields of a spec. */
export type HostSettings = {
  readonly name: string
  readonly role: Role
  readonly flags: K3sFlagValues
  /** The addresses on the host's interfaces. */
  readonly ips: readonly string[]
}

/** A field of a spec, by its path, with its value. */
export type SpecField = readonly [path: readonly string[], value: unknown]

/** Returns the value that all the items have, or undefined if they differ or there are none. */
export const commonValueOf = <T>(values: readonly T[]): T | undefined =>
  new Set(values.map((value) => JSON.stringify(value))).size === 1 ? values[0] : undefined
