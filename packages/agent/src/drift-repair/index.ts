import type { FactReaders } from '../facts/readers/index.ts'
import { firewallDriftRepair } from './firewall.ts'
import { type DriftWatcher, watchDrift, type DriftWatchOptions } from './watch-drift.ts'
import { routeDriftRepair } from './route.ts'
import { vipDriftRepair } from './vip.ts'
import { nodePasswordDriftRepair } from './node-password.ts'

/** The host state that the Drover agent repairs by itself when it drifts. */
const DRIFT_REPAIRS: readonly ((tools: DriftWatchOptions) => DriftWatcher)[] = [
  watchDrift(firewallDriftRepair),
  watchDrift(routeDriftRepair),
  watchDrift(vipDriftRepair),
  watchDrift(nodePasswordDriftRepair),
]

/** The readers of the facts about that state. Each reader repairs any drift before it reports. */
export type RunningDriftRepairs = { readonly readers: Partial<FactReaders>; readonly stop: () => void }

/** Sets up all drift repairs. Each starts checking the first time that its fact reader is called. */
export const startDriftRepairs = (tools: DriftWatchOptions): RunningDriftRepairs => {
  const all = DRIFT_REPAIRS.map((start) => start(tools))
  return {
    readers: Object.fromEntries(all.map(({ fact, read }) => [fact, read])),
    stop: () => {
      for (const { stop } of all) stop()
    },
  }
}
