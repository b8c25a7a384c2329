import { coordinatorView, forgetCoordinator } from '../../failover/standby/known-coordinators.ts'
import type { Handlers } from '../types.ts'
import { knownCoordinatorsOf } from '../../fleet/leadership/coordinators.ts'

export const standbyHandlers: Handlers<'coordinator'> = {
  'coordinator.list': async ({ state, wallTime }) =>
    [...knownCoordinatorsOf(state).values()].map((one) => coordinatorView(one, wallTime())),

  'coordinator.delete': async (context, { params: { id } }) =>
    coordinatorView(await forgetCoordinator(context, id), context.wallTime()),
}
