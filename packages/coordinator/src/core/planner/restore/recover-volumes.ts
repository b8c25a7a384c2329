// The volumes of a recovery are restored beside the rest of its run, so that they wait for no join, window or
// health gate.
import {
  createMessage,
  DAY_MS,
  type HostId,
  type PlannerInput,
  type RequestOfKind,
  type Round,
  type RuleResult,
  type Wait,
} from '@drover/protocol'
import { type ClaimOutcome, claimNameOf } from '@drover/protocol/volumes'
import { actionsIn, ruleResult, waitsIn, withWaits } from '../actions/rule-results.ts'
import { isLeaving, membersOf } from '../cluster-state/members.ts'
import { hasRestoredClusterStarted, isOldClusterServing } from '../cluster-state/old-members.ts'
import { isApiUp } from '../cluster-state/servers.ts'
import { pendingBindingsOf, recoveryRequestOf } from '../requests.ts'
import { oldNodesOf } from './delete-stale-nodes.ts'
import { nextVolumeSteps, requestedWorkOf, snapshotNewBindings, type VolumeWork } from './restore-volumes.ts'

type Draft = Omit<Round, 'findings'>
type Recovery = RequestOfKind<'recover'>

export const isClaimPending = ({ result }: ClaimOutcome): boolean => result === undefined

export const hasPendingClaims = ({ claims, isListed }: Recovery['params']): boolean =>
  !isListed || claims.some(isClaimPending)

/** While a run has this wait, the coordinator reads the claims and chooses their volumes. */
export const CLAIMS_WAIT_KEY = 'claim-outcomes'

/** A fetch may take days, and is retried if it fails. A host that doesn't join has a wait of its own. */
const LIMIT_MS = 365 * DAY_MS

const waitForClaims = (key: string, reason: string, on: readonly HostId[]): Wait => ({
  kind: 'claim-outcomes',
  key,
  reason: createMessage('wait.claim-outcomes', { reason }),
  on,
  endsWhen: createMessage('wait.claim-outcomes.ends'),
  limit: LIMIT_MS,
  assume: {},
})

const hasLostMember = (input: PlannerInput): boolean =>
  membersOf(input).some(
    ({ id, online }) => isLeaving(input, id) && !online.value && input.resolved.lost?.[id] !== undefined,
  )

/** The pods on an old Node would keep their claims from being deleted. */
const canRebindClaims = (input: PlannerInput): boolean =>
  isApiUp(input) &&
  hasRestoredClusterStarted(input) &&
  !isOldClusterServing(input) &&
  !hasLostMember(input) &&
  pendingBindingsOf(input).length === 0 &&
  oldNodesOf(input).length === 0

/** These waits are for a later time, or for a host that the recovery doesn't need. */
const UNRELATED_WAITS: ReadonlySet<Wait['kind']> = new Set([
  'window',
  'upgraded',
  'offline',
  'skipped-agent',
  'moved-member',
])

const isAtRest = ({ actions, waits }: Draft): boolean =>
  actions.length === 0 && waits.every(({ kind }) => UNRELATED_WAITS.has(kind))

const pendingWorkOf = ({ params: { work, claims }, ...request }: Recovery): VolumeWork | undefined => {
  const pending = new Set(claims.filter(isClaimPending).map(({ claim }) => claim))
  const volumes = work?.volumes.filter(({ claim }) => pending.has(claimNameOf(claim))) ?? []
  return work && requestedWorkOf({ ...request, params: { ...work, volumes } })
}

const NO_STEPS: ReturnType<typeof nextVolumeSteps> = { due: { kind: 'done' }, givenUp: { kind: 'done' } }

const isAllBegun = ({ isListed, claims }: Recovery['params'], work: VolumeWork | undefined): boolean =>
  isListed && claims.filter(isClaimPending).length === work?.params.volumes.length

const decide = (input: PlannerInput, request: Recovery, draft: Draft): RuleResult => {
  const { params } = request
  const { seed } = input.resolved
  const work = pendingWorkOf(request)
  if (!hasPendingClaims(params))
    return work === undefined ? { kind: 'done' } : snapshotNewBindings(input, work)
  if (!canRebindClaims(input))
    return ruleResult([], [waitForClaims('old-nodes', 'the old Nodes are deleted first', [seed])])
  const { due, givenUp } = work === undefined ? NO_STEPS : nextVolumeSteps(input, work)
  const reason = params.delay?.reason ?? 'they are being restored'
  // The run stops at a failure, so that comes after everything else.
  const next = due.kind === 'done' && isAllBegun(params, work) && isAtRest(draft) ? givenUp : due
  return withWaits(next, [waitForClaims(CLAIMS_WAIT_KEY, reason, [seed])])
}

/** Adds the steps and waits of an approved recovery's volumes to a round. */
export const recoverVolumes = (input: PlannerInput, draft: Draft): Draft => {
  const request = recoveryRequestOf(input)
  if (request === undefined) return draft
  const result = decide(input, request, draft)
  const actions = actionsIn(result)
    .filter(({ key }) => input.open.every((order) => order.key !== key))
    .map((action) => ({ ...action, authority: { kind: 'recovery' } as const }))
  const waits = waitsIn(result).filter(({ key }) => draft.waits.every((wait) => wait.key !== key))
  return { actions: [...draft.actions, ...actions], waits: [...draft.waits, ...waits] }
}

/** True if a run has done the rest of a recovery, although it may still wait for an upgrade's window. */
export const isRecoveryDone = (input: PlannerInput, { params }: Recovery, round: Draft): boolean =>
  isAtRest(round) &&
  membersOf(input).every(({ id, online }) => online.value || !params.successors.includes(id)) &&
  canRebindClaims(input)
