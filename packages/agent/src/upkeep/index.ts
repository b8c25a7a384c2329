import type { FactReaders } from '../facts/readers/index.ts'
import { firewall } from './firewall.ts'
import { type LookedAfter, lookAfter, type UpkeepTools } from './look-after.ts'
import { route } from './route.ts'
import { vip } from './vip.ts'

/** Everything that the resident agent keeps in the state that orders left it in. */
const UPKEEP: readonly ((tools: UpkeepTools) => LookedAfter)[] = [
  lookAfter(firewall),
  lookAfter(route),
  lookAfter(vip),
]

/** The readers of the facts covered by drift repair. Reading such a fact also repairs any drift. */
export type KeptUp = { readonly readers: Partial<FactReaders>; readonly stop: () => void }

/** Sets up all drift repairs. Each becomes active when its fact is first read. */
export const keepUp = (tools: UpkeepTools): KeptUp => {
  const all = UPKEEP.map((begin) => begin(tools))
  return {
    readers: Object.fromEntries(all.map(({ fact, read }) => [fact, read])),
    stop: () => {
      for (const { stop } of all) stop()
    },
  }
}
