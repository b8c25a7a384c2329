// Judges what the client and the admin have seen. All times are Unix times in ms.

/** `at` is also the row that the order writes. */
export type Order = { readonly at: number; readonly isAcknowledged: boolean }
export type Period = { readonly from: number; readonly to: number }

export type Observations = {
  readonly orders: Order[]
  /** `to` is Infinity until the alert's resolution arrives. */
  readonly alerts: { readonly cause: string; readonly from: number; to: number }[]
  readonly heartbeats: number[]
  /** When `drover status` has called the cluster healthy. */
  readonly healthyAt: number[]
  /** Shutdowns and moves, which stop the database because the admin has asked for it. */
  readonly plannedStops: Period[]
  /** The writes that a recovery has said it would lose. */
  readonly statedLosses: Period[]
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
export const contains = ({ from, to }: Period, at: number): boolean => from <= at && at <= to

/** Returns each period from a failed order to the next acknowledged one, or to the last order. */
export const findOutages = (orders: readonly Order[]): readonly Period[] => {
  const outages: { from: number; to: number }[] = []
  let open: (typeof outages)[number] | null = null
  for (const { at, isAcknowledged } of orders.toSorted((a, b) => a.at - b.at)) {
    if (open !== null) open.to = at
    if (isAcknowledged) open = null
    else if (open === null) {
      open = { from: at, to: at }
      outages.push(open)
    }
  }
  return outages
}

/** Nothing can send an alert from a site without power, so a silent heartbeat counts as one. */
const hasHeartbeatStopped = ({ heartbeats }: Observations, { from, to }: Period): boolean => {
  const times = [...heartbeats.filter((at) => at < to), to]
  return times.some((at, index) => at > from && at - (times[index - 1] ?? at) > OUTAGE_LIMIT_MS)
}

const isKnown = (seen: Observations, outage: Period): boolean =>
  seen.alerts.some(({ from, to }) => from <= outage.to && to >= outage.from + OUTAGE_LIMIT_MS) ||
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

/** Returns the acknowledged orders that the database lacks, although no recovery has said so. */
export const findLostWrites = (
  { orders, statedLosses }: Pick<Observations, 'orders' | 'statedLosses'>,
  rows: ReadonlySet<number>,
): readonly number[] =>
  orders
    .filter(({ at, isAcknowledged }) => isAcknowledged && !rows.has(at))
    .map(({ at }) => at)
    .filter((at) => !statedLosses.some((loss) => contains(loss, at)))
