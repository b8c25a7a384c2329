// Decides for how long after the coordinator's start a missing host isn't called unreachable.
import type { Time } from '@drover/protocol'

/** The window's length per host. With 10,000 hosts, it lasts between three and nine minutes. */
const MS_PER_HOST = { min: 18, max: 54 } as const
/**
 * Between its minimum and maximum length, the window is open for this long after each host reconnects. A host
 * that reconnects after the window has closed opens it again.
 */
const QUIET_MS = 10_000

/** `lastArrivalAt` is when a host last connected for the first time since the start. */
type Restart = { readonly hosts: number; readonly startedAt: Time; readonly lastArrivalAt: Time }

export const isInReconnectWindow = ({ hosts, startedAt, lastArrivalAt }: Restart, now: Time): boolean =>
  now - startedAt < hosts * (now - lastArrivalAt < QUIET_MS ? MS_PER_HOST.max : MS_PER_HOST.min)
