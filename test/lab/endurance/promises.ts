// Judges what the client and the admin have seen. All times are Unix times in ms.
import type { Period, StatedLoss } from '../applications/writes.ts'

/** A write to PostgreSQL. Outages are those of the application that has two replicas. */
export type Order = { readonly at: number; readonly isAcknowledged: boolean }

export type Observations = {
  readonly orders: Order[]
  /** `to` is Infinity until the alert's resolution arrives. */
  readonly alerts: { readonly cause: string; readonly from: number; to: number }[]
  readonly heartbeats: number[]
  /** When `drover status` has called the cluster healthy. */
  readonly healthyAt: number[]
  /** Shutdowns, moves and restores, which stop an application because the admin has asked for it. */
  readonly plannedStops: Period[]
  /** The writes that a recovery or a restore has said it would lose. */
  readonly statedLosses: StatedLoss[]
}

export const OUTAGE_LIMIT_MS = 120_000
/** A pod that is ready takes a moment to get requests. */
const ENDPOINT_DELAY_MS = 10_000

export const noObservations = (): Observations => ({
  orders: [],
  alerts: [],
  heartbeats: [],
  healthyAt: [],
  plannedStops: [],
  statedLosses: [],
})

export const timeOf = (at: number): string => new Date(at).toISOString().slice(11, 19)
const contains = ({ from, to }: Period, at: number): boolean => from <= at && at <= to

/** An order that gets through now and then doesn't end an outage. */
const MIN_RECOVERY_MS = 5000

/** Returns each period from a failed order until orders succeed for a while, or to the last order. */
export const findOutages = (orders: readonly Order[]): readonly Period[] => {
  const sorted = orders.toSorted((a, b) => a.at - b.at)
  const outages: { from: number; to: number }[] = []
  for (const [index, { at, isAcknowledged }] of sorted.entries()) {
    if (isAcknowledged) continue
    const to = sorted[index + 1]?.at ?? at
    const last = outages.at(-1)
    if (last !== undefined && at - last.to < MIN_RECOVERY_MS) last.to = to
    else outages.push({ from: at, to })
  }
  return outages
}

/** Nothing can send an alert from a site without power, so a silent heartbeat counts as one. */
const hasHeartbeatStopped = ({ heartbeats }: Observations, { from, to }: Period): boolean => {
  const times = [...heartbeats.filter((at) => at < to), to]
  return times.some((at, index) => at > from && at - (times[index - 1] ?? at) > OUTAGE_LIMIT_MS)
}

/** An alert that was open long before the outage is about something else. */
const isAlertFor = (outage: Period, { from, to }: Period): boolean =>
  contains({ ...outage, from: outage.from - OUTAGE_LIMIT_MS }, from) && to >= outage.from + OUTAGE_LIMIT_MS

const isKnown = (seen: Observations, outage: Period): boolean =>
  seen.alerts.some((alert) => isAlertFor(outage, alert)) ||
  seen.plannedStops.some((stop) => contains(stop, outage.from) && outage.to <= stop.to + OUTAGE_LIMIT_MS) ||
  hasHeartbeatStopped(seen, outage)

/** Describes each long outage that had no alert, or during which the cluster was called healthy. */
export const findHiddenOutages = (seen: Observations): readonly string[] =>
  findOutages(seen.orders)
    .filter(({ from, to }) => to - from > OUTAGE_LIMIT_MS)
    .flatMap((outage) => {
      const name = `the outage from ${timeOf(outage.from)} to ${timeOf(outage.to)}`
      const late = { from: outage.from + OUTAGE_LIMIT_MS, to: outage.to - ENDPOINT_DELAY_MS }
      const healthyAt = seen.healthyAt.find((at) => contains(late, at))
      return [
        ...(isKnown(seen, outage) ? [] : [`${name} had no alert`]),
        ...(healthyAt === undefined ? [] : [`the status said healthy at ${timeOf(healthyAt)}, in ${name}`]),
      ]
    })
