import type { HostRow } from '../store/hosts.ts'

/**
 * The serial of an enrolment record encodes whether its host is unrestricted. The serial is used for this
 * because all versions read the same record fields. Records from before it had a meaning have the serial 1.
 */
const SERIAL = { needsApproval: 1, unrestricted: 2 } as const

/**
 * Returns the record serial for a host. Only an active host with no role or cluster limit may be readmitted
 * without approval.
 */
export const recordSerialOf = ({ state, role, clusterLimit }: HostRow): number =>
  state === 'active' && role === 'any' && clusterLimit === null ? SERIAL.unrestricted : SERIAL.needsApproval

/** Returns the initial state of a host that is known only from its enrolment record. */
export const stateFromRecordSerial = (serial: number | undefined): 'active' | 'pending' =>
  serial === SERIAL.unrestricted ? 'active' : 'pending'
