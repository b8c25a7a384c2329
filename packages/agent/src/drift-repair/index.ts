import type { FactReaders } from '../facts/readers/index.ts'
import { firewallDriftRepair } from './firewall.ts'
import { type DriftWatcher, watchDrift, type DriftWatchOptions } from './watch-drift.ts'
import { routeDriftRepair } from './route.ts'
import { vipDriftRepair } from './vip.ts'

/** Everything that the resident agent keeps in the state that orders left it in. */
const DRIFT_REPAIRS: readonly ((tools: DriftWatchOptions) => DriftWatcher)[] = [
  watchDrift(firewallDriftRepair),
  watchDrift(routeDriftRepair),
  watchDrift(vipDriftRepair),
]

/** The readers of the facts covered by drift repair. Reading such a fact also repairs any drift. */
export type RunningDriftRepairs = { readonly readers: Partial<FactReaders>; readonly stop: () => void }

/** Sets up all drift repairs. Each becomes active when its fact is first read. */
export const startDriftRepairs = (tools: DriftWatchOptions): RunningDriftRepairs => {
  const all = DRIFT_REPAIRS.map((start) => start(tools))
  return {
    readers: Object.fromEntries(all.map(({ fact, read }) => [fact, read])),
    stop: () => {
      for (const { stop } of all) stop()
    },
  }
}
