import { tasksView } from '../../views/tasks.ts'
import type { Handlers } from '../types.ts'

/** Lists the coordinator's background tasks and their status. */
export const taskHandlers: Handlers<'task'> = {
  'task.list': async ({ state }) => tasksView(state),
}
