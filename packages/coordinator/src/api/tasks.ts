import { showTasks } from '../show/tasks.ts'
import type { Handlers } from './types.ts'

/** The coordinator's background tasks. */
export const tasks: Handlers<'task'> = {
  'task.list': async ({ world }) => showTasks(world),
}
