// Decides for how long after the coordinator's start a missing host isn't called unreachable.
import type { Time } from '@drover/protocol'

/** 10,000 hosts have at least three minutes, and at most nine. */
const MS_PER_HOST = { min: 18, max: 54 } as const
/** Between those limits, the window is open for this long after each host's return, also after a gap. */
const QUIET_MS = 10_000

/** `lastArrivalAt` is when a host last connected for the first time since the start. */
type Restart = { readonly hosts: number; readonly startedAt: Time; readonly lastArrivalAt: Time }

export const isInReconnectWindow = ({ hosts, startedAt, lastArrivalAt }: Restart, now: Time): boolean =>
  now - startedAt < hosts * (now - lastArrivalAt < QUIET_MS ? MS_PER_HOST.max : MS_PER_HOST.min)
