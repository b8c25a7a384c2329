// After a short power cut, no host is away for long enough to alert, and k3s gets minutes to start. The
// applications are down meanwhile, so such a start has an alert of its own.
import { MINUTE_MS, type Time } from '@drover/protocol'
import { formatNameList, type Summary, utcTimeFormatter } from '@drover/protocol/summary'

/** With the alert's own delay, a cluster has a minute to start. */
const START_GRACE_MS = 30_000
/** By then, whatever hasn't started is a fault with its own alert. */
const MAX_START_MS = 15 * MINUTE_MS

/** `at` is when the server connected after its boot. */
export type UnplannedBoot = { readonly host: string; readonly at: Time }

/**
 * Whether a boot still explains a cluster's summaries. A server that starts later than the others counts as
 * lost.
 */
export const isStartUnderWay = ({ at }: UnplannedBoot, summaries: readonly Summary[], now: Time): boolean => {
  const isStarting = summaries.some(({ kind, mark }) => kind === 'reconnecting' || mark === 'lost')
  return now - at <= (isStarting ? MAX_START_MS : START_GRACE_MS)
}

type Start = {
  /** How many voters etcd can do without. */
  readonly spare: number
  readonly boots: readonly UnplannedBoot[]
  /** The cluster's summary that says which check it is waiting for. */
  readonly waiting: Summary
}

/**
 * Returns the alert for a cluster that is still starting, if so many servers have booted that its API was
 * down.
 */
export const unplannedRestartAlertOf = ({ spare, boots, waiting }: Start, now: Time): Summary | null => {
  const since = Math.min(...boots.map(({ at }) => at))
  if (boots.length <= spare || now - since < START_GRACE_MS) return null
  const about = boots.map(({ host }) => host)
  const cluster = String(waiting.cluster)
  return {
    ...waiting,
    kind: 'failed',
    mark: 'ask',
    about,
    sentence: `${cluster} is still starting, after an unplanned reboot of ${formatNameList(about)} at ${utcTimeFormatter(now)(since)}.`,
    lines: [
      ...waiting.lines,
      `Its applications may be down until it has started. To follow it, run \`drover status ${cluster}\`.`,
    ],
  }
}
