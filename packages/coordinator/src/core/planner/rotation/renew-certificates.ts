// Decides which host renews its certificates next. k3s renews them when it starts, so a renewal is a restart
// with the binary and settings that the host already runs. It needs no run, and applies nothing of the spec.
import {
  type Action,
  createMessage,
  DAY_MS,
  type HostId,
  type Message,
  type PlannerInput,
  type Time,
  isBelowFloor,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { whyRenew } from '../actions/start-action.ts'
import { currentDatastoreOf } from '../cluster-state/datastore.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { hasManualChanges, hasPendingVersionChange } from '../cluster-state/host-state.ts'
import { isLeaving, type Member, membersOf } from '../cluster-state/members.ts'
import { formatHostNames } from '../cluster-state/names.ts'
import { serverBeingChanged } from '../cluster-state/orders-in-flight.ts'
import { isOutOfEtcd } from '../cluster-state/role-changes.ts'
import { faultToleranceOf, isApiUp, otherNonVoters } from '../cluster-state/servers.ts'
import { oldAgentsMessage } from '../agent-support.ts'

/** With less than this left, certificates no longer wait for a maintenance window. */
export const RENEW_BEFORE_MS = 30 * DAY_MS

/** A host reports its new certificates late, and a restart that renews nothing must not repeat in a loop. */
const REPEAT_AFTER_MS = { done: DAY_MS, failed: 3_600_000 } as const

export const wantsCertificateRenewal = ({ upgrade }: PlannerInput['spec']): boolean =>
  upgrade?.renewCertificates !== false

/** A host's last renewal. `failure` is null if it succeeded. */
export type LastRenewal = { readonly at: Time; readonly failure: string | null }

type Renewals = {
  /** The hosts whose certificates are due. */
  readonly due: ReadonlySet<HostId>
  readonly last: ReadonlyMap<HostId, LastRenewal>
}

type RenewalDecision =
  | { readonly kind: 'restart'; readonly action: Action }
  | { readonly kind: 'blocked'; readonly why: Message }
  | { readonly kind: 'wait' }

const WAIT: RenewalDecision = { kind: 'wait' }
const blocked = (why: Message): RenewalDecision => ({ kind: 'blocked', why })

const failed = ({ name }: Member, message: string): RenewalDecision =>
  blocked(createMessage('renewal.failed', { host: name, message }))

const isRunning = ({ resolved }: PlannerInput, { role, own: { k3s } }: Member): boolean =>
  k3s?.state === 'active' && k3s.role === role && k3s.incarnation === resolved.incarnation

/** True if a start would do more than restart k3s. A staged binary stays staged. */
const hasOtherChange = (member: Member): boolean =>
  hasManualChanges(member.own) || (!hasPendingVersionChange(member) && member.own.k3s?.current !== true)

const findBlocker = (input: PlannerInput, member: Member): Message | null => {
  const args = { host: member.name, cluster: input.spec.cluster }
  if (isBelowFloor(member)) return oldAgentsMessage([member])
  if (!isRunning(input, member)) return createMessage('renewal.not-running', args)
  if (hasOtherChange(member)) return createMessage('renewal.other-change', args)
  if (member.role === 'agent') return isApiUp(input) ? null : createMessage('renewal.no-api', args)
  const down = otherNonVoters(input, member.id)
  return down.length === 0 || faultToleranceOf(input).tolerates > 0
    ? null
    : createMessage('renewal.vote-needed', { host: member.name, hosts: formatHostNames(down) })
}

const restartAction = (input: PlannerInput, member: Member): Action => {
  const { id, role, name, own } = member
  const shared = own.k3s?.shared ?? 0
  const params = {
    role,
    cluster: input.spec.cluster,
    incarnation: input.resolved.incarnation,
    initialises: id === input.resolved.seed,
    datastore: currentDatastoreOf(input),
    restartFor: 'CertificateExpiring',
    ...(shared === 0 ? {} : { shared }),
    ...(hasPendingVersionChange(member) ? { keepsBinary: true as const } : {}),
  }
  return makeAction(['k3s.start', id], params, createMessage(whyRenew(input, member), { host: name }))
}

const decideHost = (input: PlannerInput, member: Member, last: LastRenewal | undefined): RenewalDecision => {
  if (last !== undefined && input.now - last.at < REPEAT_AFTER_MS[last.failure === null ? 'done' : 'failed'])
    return last.failure === null ? WAIT : failed(member, last.failure)
  const why = findBlocker(input, member)
  return why === null ? { kind: 'restart', action: restartAction(input, member) } : blocked(why)
}

/** A host may wait for its turn to leave for longer than its certificates last. */
const membersToRenew = (input: PlannerInput): readonly Member[] =>
  membersOf(input).filter(
    (member) =>
      !isLeaving(input, member.id) ||
      (isRunning(input, member) && !isOutOfEtcd(member) && input.resolved.lost?.[member.id] === undefined),
  )

/** Whatever has kept k3s from coming up on one host may do the same on the next. */
const findLeftDown = (input: PlannerInput, { last }: Renewals): RenewalDecision | undefined =>
  membersToRenew(input).flatMap((member) => {
    const failure = last.get(member.id)?.failure ?? null
    const isUp = isReachable(input, member) && isRunning(input, member)
    return failure === null || isUp ? [] : [failed(member, failure)]
  })[0]

const isStepInFlight = (input: PlannerInput): boolean =>
  serverBeingChanged(input) !== null ||
  input.open.some(({ host, kind }) => kind === 'k3s.start' || input.view.hosts[host]?.online.value === true)

/** Picks one host at a time, servers first. A host that can't be restarted doesn't hold up the others. */
export const decideRenewal = (input: PlannerInput, renewals: Renewals): RenewalDecision => {
  if (isStepInFlight(input)) return WAIT
  const decisions = membersToRenew(input)
    .filter((member) => renewals.due.has(member.id) && isReachable(input, member))
    .map((member) => decideHost(input, member, renewals.last.get(member.id)))
  return (
    findLeftDown(input, renewals) ??
    decisions.find(({ kind }) => kind === 'restart') ??
    decisions.find(({ kind }) => kind === 'blocked') ??
    WAIT
  )
}
