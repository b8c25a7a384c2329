import { type ClusterConditions, DroverError } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { checkReadiness } from '../../health/check-readiness.ts'
import { currentHealth } from '../../health/cluster-health.ts'
import { muteCondition, unmuteCondition } from '../../health/conditions/mute-condition.ts'
import { runHealthChecks } from '../../hosts/queries/request-reports.ts'
import { conditionsView } from '../../health/conditions/responses.ts'
import type { Handlers } from '../types.ts'
import { requireCluster } from './helpers/lookups.ts'

const respond = async (
  context: Pick<Context, 'db' | 'state' | 'now' | 'wallTime'>,
  name: string,
): Promise<ClusterConditions> => {
  const [current] = await currentHealth(context, [name])
  if (current === undefined) throw new DroverError('resource.unknown', `there is no cluster called ${name}`)
  return conditionsView(context, current)
}

/** Handlers that list, check and mute the conditions of a cluster and its hosts. */
export const conditionHandlers: Handlers<'condition'> = {
  'condition.list': (context, { params }) => respond(context, params.name),

  'condition.check': async (context, { params }) => {
    const { roles } = requireCluster(context, params.name).resolved
    await runHealthChecks(context, memberHostsOf(context.state, roles))
    return respond(context, params.name)
  },

  'condition.readiness': async (context, { params }) => ({
    obstacle: await checkReadiness(context, () => requireCluster(context, params.name)),
  }),

  'condition.mute': async (context, { params: { name, type }, body, principal }) => {
    const mute = { ...body, type, by: principal.name, until: body.until ?? null }
    await muteCondition(context, requireCluster(context, name), mute)
    return respond(context, name)
  },

  'condition.unmute': async (context, { params: { name, type }, query }) => {
    await unmuteCondition(context, requireCluster(context, name), { type, host: query.host })
    return respond(context, name)
  },
}
