import { showFirings } from '../show/firings.ts'
import type { Handlers } from './types.ts'

/** Lists the hosts' past and upcoming scheduled jobs. */
export const firings: Handlers<'firing'> = {
  'firing.list': async ({ world, wallTime }) => showFirings(world, wallTime()),
}
