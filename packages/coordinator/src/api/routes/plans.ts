import { DroverError, hasPermission, type Plan } from '@drover/protocol'
import type { ChangeDeps, Context, PlanningDeps } from '../../fleet/context.ts'
import { approvePlan, discardPlan, savePlanText } from '../../clusters/plans/approve-plan.ts'
import { hostsInPlan } from '../../clusters/plans/create-plan.ts'
import { parsePlanRow, type PlanRow, readPlanRow, readPlanIds, readRunIdOfPlan } from '../../store/plans.ts'
import { planOutlineView } from '../../clusters/plans/plan-outline.ts'
import { readClaimResults } from '../views/cluster-recovery.ts'
import { runView } from '../views/run.ts'
import { plannedSpecView, withTextChange } from '../views/spec-text.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import { requireApprovalRole } from './helpers/approval-role.ts'
import type { RouteInput } from '@drover/protocol/routes'
import type { Consent } from '../../core/volumes/claim-outcomes.ts'
import type { Handlers } from '../types.ts'
import { freezeHostReports } from '../../fleet/database-restore-hold.ts'
import { planResponse } from './helpers/lookups.ts'
import { endHold, requireEndOfHold } from './helpers/end-hold.ts'
import { readNamespaceResult } from '../../clusters/namespaces/namespace-result.ts'

type Deps = ChangeDeps & PlanningDeps & Pick<Context, 'log'>

const MAX_LIMIT = 100

/** Handlers for plans: list, read, discard, and approve by hash, which starts a run. */
export const planHandlers: Handlers<'forecast'> = {
  'forecast.read': async (context, { params }) => {
    const row = await requirePlan(context, params.id)
    const run = await readRunIdOfPlan(context.db, row.id)
    const plan = parsePlanRow(row)
    const claimResults = plan.recovery && (await readClaimResults(context, row))
    const response = await withTextChange(context, planResponse(context, { row, plan }, run))
    const restored = run === null ? undefined : await readNamespaceResult(context, plan, run)
    return { ...response, ...(claimResults && { claimResults }), ...(restored && { restored }) }
  },

  'forecast.list': async (context, { query, principal }) => {
    const ids = await readPlanIds(context.db, {
      cluster: query.cluster ?? principal.cluster,
      isApproved: query.approved === 'yes',
      limit: Math.min(MAX_LIMIT, Number(query.limit ?? MAX_LIMIT)),
    })
    const all = []
    for (const id of ids) all.push(await planOutlineView(context, await requirePlan(context, id)))
    return all
  },

  'forecast.outline': async (context, { params }) =>
    planOutlineView(context, await requirePlan(context, params.id)),

  'forecast.spec': async (context, { params }) =>
    plannedSpecView(context, await requirePlan(context, params.id)),

  'forecast.save-text': async (context, { params, principal }) => {
    await savePlanText(context, await requirePlan(context, params.id), principal.name)
    return planOutlineView(context, await requirePlan(context, params.id))
  },

  'forecast.discard': async (context, { params, principal }) => {
    const row = await requirePlan(context, params.id)
    await discardPlan(context, row, principal.name)
    return planOutlineView(context, row)
  },

  'forecast.approve': async (context, { params, body, principal }) => {
    const row = await requirePlan(context, params.id)
    const content = parsePlanRow(row)
    await requireApprovalRole(context, content, principal)
    if (principal.cluster !== null) rejectUnassignedHosts(context, content)
    const consent = consentOf(content, body, hasPermission(principal.role, 'admin'))
    if (body.endHold !== undefined) await requireEndOfHold(context, body.endHold, principal)
    const run = await approvePlan(context, { row, hash: body.hash, by: principal.name, consent })
    if (body.endHold !== undefined) await context.withLock(() => endHold(context, principal.name))
    else if (content.recovery !== undefined)
      await context.withLock(() => freezeHostReports(context, hostsInPlan(content)))
    return runView(context, run)
  },
}

const consentOf = (
  { recovery }: Plan,
  { startEmpty, emptyClaims }: RouteInput<'forecast.approve'>['body'],
  isAdmin: boolean,
): Consent => {
  if ((startEmpty ?? emptyClaims) !== undefined && !isAdmin)
    throw new DroverError('auth.forbidden', 'only the role admin can start a claim empty')
  const lost = (recovery?.claims ?? []).filter(({ outcome }) => outcome !== 'kept').map(({ claim }) => claim)
  const unknown = emptyClaims?.find((claim) => !lost.includes(claim))
  if (unknown === undefined) return { isAdmin, startsEmpty: startEmpty === true, emptyClaims }
  throw new DroverError(
    'request.invalid',
    `${unknown} isn't a lost claim of this plan, so it can't start empty`,
  )
}

/**
 * Throws if the plan adds hosts that belong to no cluster yet, because a cluster-scoped token has no access
 * to them.
 */
const rejectUnassignedHosts = ({ state }: Deps, content: Plan): void => {
  const unassigned = hostsInPlan(content).filter((id) => clusterOfHost(state, id)?.name !== content.cluster)
  if (unassigned.length > 0)
    throw new DroverError(
      'auth.forbidden',
      `your token is only for cluster ${content.cluster}, and this plan adds hosts to it: someone with a token for all clusters has to approve it`,
    )
}

const requirePlan = async (context: Deps, id: string): Promise<PlanRow> => {
  const row = await readPlanRow(context.db, id)
  if (row === null) throw new DroverError('resource.unknown', `there is no plan ${id}`)
  return row
}
