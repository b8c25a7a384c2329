import { DroverError } from '@drover/protocol'
import type { RolloutResponse, RolloutSummary } from '@drover/protocol/rollouts'
import type { Context } from '../../fleet/context.ts'
import { acceptSkippedBoxes } from '../../automation/templates/held-settings.ts'
import { type Actor, cancelled, paused, resumed, withoutItems } from '../../core/rollouts/control.ts'
import { resumeEventsOf } from '../../core/rollouts/events.ts'
import type { Rollout } from '../../core/rollouts/rollout.ts'
import { requireRollout, rolloutChangesOf } from '../../automation/rollouts/save-rollout.ts'
import { addSpecs, approveDraft, createDraft } from '../../automation/rollouts/specs/draft.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { Principal } from '../../store/auth/api-tokens.ts'
import { readCountedRollouts } from '../../store/rollouts.ts'
import { rolloutPlanView } from '../../automation/rollouts/specs/rollout-plan-view.ts'
import { rolloutSummaryView, rolloutView, type TokenScope } from '../../automation/rollouts/rollout-view.ts'
import { requireAdminFor } from './helpers/approval-role.ts'
import type { Handlers } from '../types.ts'
import { templateDraftOf } from '../../clusters/templates.ts'
import { withdrawalsOf } from '../../automation/rollouts/specs/template-approval.ts'
import { commit } from '../../fleet/commit.ts'

const MAX_LISTED = 100

const scopeOf = ({ state }: Context, { cluster }: Principal): TokenScope | null =>
  cluster === null ? null : { name: cluster, uid: state.clusters.get(cluster)?.uid ?? '' }

const wrongClusterError = (name: string, what: string): DroverError =>
  new DroverError('auth.forbidden', `your token is only for cluster ${name}, and ${what}`)

/**
 * Throws if a cluster-scoped token tries to control a rollout that changes anything other than the current
 * hosts of the token's cluster.
 */
const assertInScope = (context: Context, principal: Principal, rollout: Rollout): void => {
  const scope = scopeOf(context, principal)
  if (scope === null) return
  if (templateDraftOf(rollout) !== null)
    throw wrongClusterError(scope.name, 'this rollout changes a template')
  const { items } = rollout
  if (items.some(({ uid }) => uid !== scope.uid))
    throw wrongClusterError(scope.name, 'this rollout has other clusters too')
  if (items.some(({ hosts }) => hosts.some((id) => clusterOfHost(context.state, id)?.uid !== scope.uid)))
    throw wrongClusterError(scope.name, 'this rollout adds hosts to it')
}

const summaryOf = (rollout: Rollout): RolloutSummary => {
  const { items: _items, ...summary } = rolloutView(rollout)
  return summary
}

type ControlRequest = { readonly params: { readonly id: string }; readonly principal: Principal }

const control = (
  context: Context,
  { params, principal }: ControlRequest,
  change: (rollout: Rollout, actor: Actor) => Rollout,
): Promise<RolloutResponse> =>
  context.withLock(async () => {
    const before = await requireRollout(context, params.id)
    assertInScope(context, principal, before)
    const after = change(before, { by: principal.name, now: context.now() })
    const isCancellation = after.state === 'cancelled' && !['planned', 'cancelled'].includes(before.state)
    await commit(context, {
      ...rolloutChangesOf(context.now(), [{ before, after }], resumeEventsOf(before, after, principal.name)),
      ...(isCancellation
        ? withdrawalsOf(context.state, after)
        : { targets: acceptSkippedBoxes(context.state, before, after) }),
    })
    return rolloutView(after)
  })

export const rolloutHandlers: Handlers<'rollout'> = {
  'rollout.list': async (context, { principal }) => {
    const scope = scopeOf(context, principal)
    const rollouts = await readCountedRollouts(context.db, { uid: scope?.uid ?? null, limit: MAX_LISTED })
    return rollouts.map((rollout) => rolloutSummaryView(rollout, scope))
  },

  'rollout.read': async (context, { params, principal }) =>
    rolloutView(await requireRollout(context, params.id), scopeOf(context, principal)),

  'rollout.create': async (context, { body, principal, ip }) => {
    const scope = scopeOf(context, principal)?.uid ?? null
    return summaryOf(await createDraft(context, body, { by: principal.name, from: ip, scope }))
  },

  'rollout.add': async (context, { params, body: { specs }, principal }) => {
    const draft = await requireRollout(context, params.id)
    const scope = scopeOf(context, principal)
    const other = specs.find(({ cluster }) => scope !== null && cluster !== scope.name)
    if (scope !== null && other !== undefined)
      throw wrongClusterError(scope.name, `${other.file} is the spec of cluster ${other.cluster}`)
    if (draft.createdBy !== principal.name || draft.scope !== (scope?.uid ?? null))
      throw new DroverError('auth.forbidden', 'only the token that created a rollout can add specs to it')
    return summaryOf(await addSpecs(context, draft, specs))
  },

  'rollout.plan': async (context, { params, principal }) => {
    const rollout = await requireRollout(context, params.id)
    if (rollout.kind !== 'apply')
      throw new DroverError(
        'request.invalid',
        `rollout ${rollout.id} has no specs: see drover rollout status ${rollout.id}`,
      )
    return rolloutPlanView(context, rollout, scopeOf(context, principal))
  },

  'rollout.approve': async (context, { params: { id }, body: { hash }, principal }) => {
    const check = (rollout: Rollout): void => {
      assertInScope(context, principal, rollout)
      requireAdminFor(rollout.adminOnly, principal)
    }
    return rolloutView(await approveDraft(context, { id, hash, by: principal.name, check }))
  },

  'rollout.pause': (context, request) => control(context, request, paused),

  // Resuming starts changes, and skipping may remove the canary, so both need the same role as approving.
  'rollout.resume': (context, request) =>
    control(context, request, (rollout, actor) => {
      requireAdminFor(rollout.adminOnly, request.principal)
      return resumed(withoutItems(rollout, request.body.skip, actor))
    }),

  'rollout.skip': (context, request) =>
    control(context, request, (rollout, actor) => {
      requireAdminFor(rollout.adminOnly, request.principal)
      return withoutItems(rollout, request.body.names, actor)
    }),

  'rollout.cancel': (context, request) => control(context, request, cancelled),
}
