import { simulateHostLoss } from '../../health/host-loss/what-if.ts'
import type { Handlers } from '../types.ts'
import { requireCluster } from './helpers/lookups.ts'

export const whatIfHandlers: Handlers<'what-if'> = {
  'what-if.read': (context, { params, query }) =>
    simulateHostLoss(context, requireCluster(context, params.name), query.host),
}
