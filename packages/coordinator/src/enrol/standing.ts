import type { HostRow } from '../store/hosts.ts'

/**
 * The serial of an enrolment record encodes whether its host is unrestricted. The serial is used for this
 * because all versions read the same record fields. Records from before it had a meaning have the serial 1.
 */
const SERIAL = { asks: 1, free: 2 } as const

/**
 * Returns the record serial for a host. Only an active host with no role or cluster limit may be readmitted
 * without approval.
 */
export const serialOf = ({ state, role, clusterLimit }: HostRow): number =>
  state === 'active' && role === 'any' && clusterLimit === null ? SERIAL.free : SERIAL.asks

/** Returns the initial state of a host that is known only from its enrolment record. */
export const stateBy = (serial: number | undefined): 'active' | 'pending' =>
  serial === SERIAL.free ? 'active' : 'pending'
