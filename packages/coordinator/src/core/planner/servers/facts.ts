import { type Fact, type HostView, type PlanInput, STALE_AFTER, type Time } from '@drover/protocol'

/** True if a fact is recent enough to plan with (45 s). */
export const isFresh = (fact: Fact<unknown> | undefined, now: Time): boolean =>
  fact !== undefined && now - fact.seenAt <= STALE_AFTER.host

/** True if a host's inventory is recent enough to choose roles with (15 min). */
export const isMeasured = (host: HostView, now: Time): boolean =>
  host.measured !== undefined && now - host.measured.seenAt <= STALE_AFTER.inventory

/** True if a host's last report is recent enough to plan with (45 s). */
export const isHeardOf = ({ seenAt }: Pick<HostView, 'seenAt'>, now: Time): boolean =>
  seenAt !== null && now - seenAt <= STALE_AFTER.host

/** True if actions can be planned for a host: it is online, isn't cloned, and has a fresh report. */
export const isReachable = ({ now }: Pick<PlanInput, 'now'>, host: HostView): boolean =>
  host.clone !== true && host.online.value && isHeardOf(host, now)
