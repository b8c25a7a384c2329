import { COORDINATORS_HEADER } from '@drover/protocol/wire'
import type { Context } from '../../fleet/context.ts'
import type { Api } from '../types.ts'

/** On PostgreSQL, lists the addresses that clients try after a failover. */
export const useCoordinatorsHeader = (
  app: Api,
  { state, settings }: Pick<Context, 'state' | 'settings'>,
): void => {
  if (state.coordinators.size === 0) return
  app.addHook('onRequest', async (_request, reply) => {
    reply.raw.setHeader(COORDINATORS_HEADER, settings.advertise.join(' '))
  })
}
