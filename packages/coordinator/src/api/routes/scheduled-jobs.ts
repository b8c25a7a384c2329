import { scheduledJobsView } from '../../views/scheduled-jobs.ts'
import type { Handlers } from '../types.ts'

/** Lists the hosts' past and upcoming scheduled jobs. */
export const scheduledJobHandlers: Handlers<'firing'> = {
  'firing.list': async ({ state, wallTime }) => scheduledJobsView(state, wallTime()),
}
