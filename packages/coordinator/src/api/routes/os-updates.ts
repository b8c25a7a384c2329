import { planOsUpdate } from '../../clusters/maintenance/plan-os-update.ts'
import type { Handlers } from '../types.ts'
import { planResponse, requireCluster } from './helpers/lookups.ts'

export const osUpdateHandlers: Handlers<'os-update'> = {
  'os-update.plan': async (context, { params, body, principal }) => {
    const cluster = requireCluster(context, params.name)
    return planResponse(context, await planOsUpdate(context, cluster, { ...body, by: principal.name }))
  },
}
