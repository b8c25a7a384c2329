import { DroverError, type Forecast } from '@drover/protocol'
import type { Context } from '../context.ts'
import { approve, discard } from '../loop/approve.ts'
import { hostsOf, readContent } from '../loop/make-forecast.ts'
import { showForecast } from '../show/forecast.ts'
import { showOutline } from '../show/outline.ts'
import { showRun } from '../show/run.ts'
import { showPlannedSpec } from '../show/spec-text.ts'
import { type ForecastRow, readForecast, readForecastIds, readRunOfForecast } from '../store/forecasts.ts'
import { clusterOf } from '../world/world.ts'
import { requireApprovalRole } from './approval-role.ts'
import type { Handlers } from './types.ts'

const MOST = 100

/** Handlers for plans: list, read, discard, and approve by hash, which starts a run. */
export const forecasts: Handlers<'forecast'> = {
  'forecast.read': async (context, { params }) => {
    const row = await found(context, params.id)
    const run = await readRunOfForecast(context.db, row.id)
    return showForecast(context.world, row, { content: readContent(row), run })
  },

  'forecast.list': async (context, { query, principal }) => {
    const ids = await readForecastIds(context.db, {
      cluster: query.cluster ?? principal.cluster,
      isApproved: query.approved === 'yes',
      limit: Math.min(MOST, Number(query.limit ?? MOST)),
    })
    const all = []
    for (const id of ids) all.push(await showOutline(context, await found(context, id)))
    return all
  },

  'forecast.outline': async (context, { params }) => showOutline(context, await found(context, params.id)),

  'forecast.spec': async (context, { params }) => showPlannedSpec(context, await found(context, params.id)),

  'forecast.discard': async (context, { params, principal }) => {
    const row = await found(context, params.id)
    await discard(context, row, principal.name)
    return showOutline(context, row)
  },

  'forecast.approve': async (context, { params, body, principal }) => {
    const row = await found(context, params.id)
    const content = readContent(row)
    await requireApprovalRole(context, content, principal.role)
    if (principal.cluster !== null) refuseFreeHosts(context, content)
    return showRun(context, await approve(context, { row, hash: body.hash, by: principal.name }))
  },
}

/**
 * Throws if the plan adds hosts that belong to no cluster yet, because a cluster-scoped token has no access
 * to them.
 */
const refuseFreeHosts = ({ world }: Context, content: Forecast): void => {
  const free = hostsOf(content).filter((id) => clusterOf(world, id)?.name !== content.cluster)
  if (free.length > 0)
    throw new DroverError(
      'auth.forbidden',
      `your token is only for cluster ${content.cluster}, and this plan adds hosts to it: someone with a token for all clusters has to approve it`,
    )
}

const found = async (context: Context, id: string): Promise<ForecastRow> => {
  const row = await readForecast(context.db, id)
  if (row === null) throw new DroverError('resource.unknown', `there is no plan ${id}`)
  return row
}
