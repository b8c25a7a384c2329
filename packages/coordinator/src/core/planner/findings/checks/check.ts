import type { ClusterSpec, Finding, HostView, Measured, Role, Said } from '@drover/protocol'

/** The input of a host check: the host, its inventory, and its intended role and spec. */
export type Checked = {
  readonly host: HostView
  readonly measured: Measured
  readonly role: Role
  readonly spec: ClusterSpec
  /** The servers of the host's cluster, if it has one. */
  readonly servers: readonly HostView[]
}

/** A problem that a host check found: its severity, and the message arguments other than the host's name. */
export type Fault = readonly [level: Finding['level'], args?: Said['args']]

/**
 * Checks one requirement and returns its faults, if any. Returns null if the host hasn't reported the data,
 * e.g. because its Drover agent is too old.
 */
export type Check = (of: Checked) => readonly Fault[] | null
