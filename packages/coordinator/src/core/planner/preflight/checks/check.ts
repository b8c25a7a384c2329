import type {
  ClusterSpec,
  Finding,
  HostCheckCode,
  HostView,
  HostMeasurements,
  Role,
  Message,
} from '@drover/protocol'
import type { UnmetRequirement } from '@drover/protocol/systems'

/** The input of a host check: the host, its inventory, and its intended role and spec. */
export type HostCheckInput = {
  readonly host: HostView
  readonly measured: HostMeasurements
  readonly role: Role
  readonly spec: ClusterSpec
  /** The servers of the host's cluster, if it has one. */
  readonly servers: readonly HostView[]
}

/** A problem that a host check found: its severity, and the message arguments other than the host's name. */
type HostCheckFault = readonly [level: Finding['level'], args?: Message['args']]

/**
 * Checks one requirement and returns its faults, if any. Returns null if the host hasn't reported the data,
 * e.g. because its Drover agent is too old.
 */
export type HostCheck = (target: HostCheckInput) => readonly HostCheckFault[] | null

export const faultsWithCode = (code: HostCheckCode, unmet: readonly UnmetRequirement[]): HostCheckFault[] =>
  unmet.filter((one) => one.code === code).map(({ args }) => ['fatal', args])
