import { type Fact, type HostView, type PlannerInput, STALE_AFTER_MS, type Time } from '@drover/protocol'

/** True if a fact is recent enough to plan with (45 s). */
export const isFactFresh = (fact: Fact<unknown> | undefined, now: Time): boolean =>
  fact !== undefined && now - fact.seenAt <= STALE_AFTER_MS.host

/** True if a host's inventory is recent enough to choose roles with (15 min). */
export const hasFreshInventory = (host: HostView, now: Time): boolean =>
  host.measured !== undefined && now - host.measured.seenAt <= STALE_AFTER_MS.inventory

/** True if a host's last report is recent enough to plan with (45 s). */
export const hasFreshReport = ({ seenAt }: Pick<HostView, 'seenAt'>, now: Time): boolean =>
  seenAt !== null && now - seenAt <= STALE_AFTER_MS.host

/** True if actions can be planned for a host: it is online, isn't cloned, and has a fresh report. */
export const isReachable = ({ now }: Pick<PlannerInput, 'now'>, host: HostView): boolean =>
  host.clone !== true && host.online.value && hasFreshReport(host, now)
