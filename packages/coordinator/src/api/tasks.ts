import { showTasks } from '../show/tasks.ts'
import type { Handlers } from './types.ts'

/** Lists the coordinator's background tasks and their status. */
export const tasks: Handlers<'task'> = {
  'task.list': async ({ world }) => showTasks(world),
}
