import { type Overview, remedyFor } from '@drover/protocol'
import {
  type Summary,
  buildSummaries,
  applyOverviewChange,
  parseOverviewChanges,
  utcTimeFormatter,
} from '@drover/protocol/summary'
import { nullOnCliError } from '../cli-error.ts'
import type { Io } from '../io.ts'

/**
 * Fetches the live overview. It covers at least the given cluster and its hosts, or all clusters if none is
 * given. Returns null if the coordinator doesn't provide it.
 */
export const fetchOverview = (io: Io, cluster?: string): Promise<Overview | null> =>
  io
    .client()
    .call('live.read', { query: cluster === undefined ? {} : { cluster } })
    .catch(nullOnCliError)

/** Returns the summaries of one cluster, or of all, as of `ageMs` after the overview was built. */
export const summariesOf = (
  live: Overview,
  cluster: string | undefined,
  ageMs = 0,
): readonly [Summary, ...Summary[]] =>
  buildSummaries(live, { cluster, clock: utcTimeFormatter(live.at), remedy: remedyFor }, live.at + ageMs)

/** Returns the most serious summary of one cluster, or of all clusters. */
export const healthSummaryOf = (live: Overview, cluster: string | undefined, ageMs = 0): Summary =>
  summariesOf(live, cluster, ageMs)[0]

/**
 * A continuously updated overview. `now` returns it with the time of its last update, or null while it is
 * unavailable.
 */
export type OverviewSubscription = {
  readonly now: () => { readonly live: Overview; readonly receivedAt: number } | null
  readonly end: () => void
}

/** Fetches the overview and applies its changes until the event stream ends. */
export const subscribeToOverview = async (io: Io): Promise<OverviewSubscription> => {
  const first = await fetchOverview(io)
  const stream =
    first &&
    (await io
      .client()
      .open('live.follow', { query: { after: String(first.seq) } })
      .catch(() => null))
  let latest = first && stream && { live: first, receivedAt: io.now() }
  const read = async (chunks: AsyncIterable<string>): Promise<void> => {
    for await (const change of parseOverviewChanges(chunks)) {
      const live = latest && applyOverviewChange(latest.live, change)
      if (live === null) return
      latest = { live, receivedAt: io.now() }
    }
  }
  const end = (): void => {
    latest = null
    stream?.destroy()
  }
  if (stream !== null) read(stream.setEncoding('utf8')).then(end, end)
  return { now: () => latest, end }
}
