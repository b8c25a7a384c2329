// Powers a cluster off within a deadline. `core/run/shutdown-record.ts` remembers the hosts that are off.
import {
  type Action,
  createMessage,
  type Finding,
  formatMessage,
  type HostId,
  type Message,
  type PlannerInput,
  POWERED_OFF_BOOT,
  type RequestOfKind,
  type RequestParams,
  type Round,
  type Wait,
} from '@drover/protocol'
import { UNREACHABLE_AFTER_MS } from '@drover/protocol/summary'
import { makeAction } from '../actions/action.ts'
import { findOldAgents } from '../agent-support.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { idsOf } from '../cluster-state/names.ts'
import { finding } from '../finding.ts'
import { openRequestsOf } from '../requests.ts'
import { missingSnapshot, snapshotCapableServers, takeSnapshotAction } from '../snapshots/snapshot-actions.ts'
import { type Choice, hostFinding } from './request.ts'

type Request = RequestOfKind<'shutdown'>

const DEFAULT_DEADLINE_MINUTES = 5
/** The wait with this key lasts as long as the run, so its age is the time since the shutdown began. */
const WAIT_KEY = 'shutdown'

export const shutdownRequestOf = (input: Pick<PlannerInput, 'requests'>): Request | undefined =>
  openRequestsOf(input, 'shutdown')[0]

/** A host that is too busy to report in time needs its poweroff all the more. */
const isConnected = ({ online, clone }: Member): boolean => online.value && clone !== true

const isOff = ({ external }: Member): boolean => external.boot === POWERED_OFF_BOOT

/** The plan can't list this action for a host that is rebooting, because its next boot isn't known yet. */
const powerOffAction = (
  { spec: { cluster } }: PlannerInput,
  { id, external: { boot = '' } }: Member,
): Action => ({
  ...makeAction(['host.reboot', id], { boot, powerOff: true }, createMessage('why.power-off', { cluster })),
  change: null,
  authority: { kind: 'follow-up', after: [{ kind: 'host.reboot', params: { powerOff: true } }] },
})

const errorOf = ({ tried }: PlannerInput, { key }: Action): string | null => tried?.[key]?.said ?? null

const isOrdered = (input: PlannerInput, target: Member): boolean => {
  const { key } = powerOffAction(input, target)
  return isOff(target) || input.open.some((order) => order.key === key)
}

/** Returns null once the snapshot exists, or if it can't be taken. That must not keep the hosts running. */
const snapshotAction = (input: PlannerInput, { id }: Request): Action | null => {
  const snapshot = missingSnapshot(
    input,
    `before-shutdown-${id.slice(-8)}`,
    createMessage('why.snapshot.shutdown'),
  )
  const server = snapshotCapableServers(input).find((one) => isReachable(input, one))
  if (snapshot === null || server === undefined) return null
  const action = takeSnapshotAction(input, server, snapshot)
  return errorOf(input, action) === null ? { ...action, authority: { kind: 'request' } } : null
}

/** Whether a host is still at work on a step of the run that the shutdown has interrupted. */
const hasStepInProgress = ({ open, view }: PlannerInput): boolean =>
  open.some(
    ({ host, kind, endedAt }) =>
      endedAt === null && (kind === 'host.reboot' || view.hosts[host]?.online.value === true),
  )

const waitUntilOff = (targets: readonly Member[], { params }: Request): Wait => ({
  kind: 'shutdown',
  key: WAIT_KEY,
  reason: createMessage('wait.shutdown'),
  on: idsOf(targets),
  endsWhen: createMessage('wait.shutdown.deadline', { minutes: params.deadlineMinutes }),
  limit: params.deadlineMinutes * 60_000,
  assume: { hosts: Object.fromEntries(targets.map(({ id }) => [id, { boot: POWERED_OFF_BOOT }])) },
})

/**
 * Running steps and the snapshot may use the first third of the time until the deadline. The last third is
 * reserved for the hosts that the coordinator runs on.
 */
const nextActions = (input: PlannerInput, request: Request, { on, thirds }: Progress): readonly Action[] => {
  const hasBegun = membersOf(input).some(
    (one) => request.params.hosts.includes(one.id) && isOrdered(input, one),
  )
  if (!hasBegun && thirds < 1) {
    const snapshot = snapshotAction(input, request)
    if (snapshot !== null) return input.open.some(({ key }) => key === snapshot.key) ? [] : [snapshot]
    if (hasStepInProgress(input)) return []
  }
  const isLast = ({ id }: Member): boolean => request.params.last.includes(id)
  const isLastDue = thirds >= 2 || on.every(isLast)
  return on
    .filter((target) => isConnected(target) && !isOrdered(input, target) && (isLastDue || !isLast(target)))
    .map((target) => powerOffAction(input, target))
}

/** `on` has the hosts that are neither off nor have refused. `thirds` is 3 at the deadline. */
type Progress = { readonly on: readonly Member[]; readonly thirds: number }

const verdictOf = (input: PlannerInput, target: Member): Message => {
  const host = target.name
  const why = errorOf(input, powerOffAction(input, target))
  if (why !== null) return createMessage('shutdown.host.failed', { host, why })
  return createMessage(target.online.value ? 'shutdown.host.on' : 'shutdown.host.unreachable', { host })
}

const reportIncomplete = (input: PlannerInput, left: readonly Member[]): Finding => {
  const verdicts = left.map((target) => formatMessage(verdictOf(input, target))).join('; ')
  const message = createMessage('finding.shutdown.incomplete', { cluster: input.spec.cluster, verdicts })
  return finding('asks', message, idsOf(left))
}

/**
 * Plans a round of a shutdown, to which neither the spec's rules nor the invariants apply. It ends once every
 * host is off or has refused, at the deadline, or when a host has booted again, because the power is back
 * then. A last round has no wait, and has a finding if hosts stayed on.
 */
export const planShutdownRound = (input: PlannerInput, request: Request): Round => {
  if (input.isPowerBack === true) return { actions: [], waits: [], findings: [] }
  const { now, waiting } = input
  const { hosts, deadlineMinutes } = request.params
  const left = membersOf(input).filter((member) => hosts.includes(member.id) && !isOff(member))
  const on = left.filter((target) => errorOf(input, powerOffAction(input, target)) === null)
  const thirds = (3 * (now - (waiting[WAIT_KEY] ?? now))) / (deadlineMinutes * 60_000)
  // A coordinator that has just started hasn't heard yet from the hosts that have booted with it.
  const mayReconnect = ({ online }: Member): boolean =>
    !online.value && now - online.seenAt < UNREACHABLE_AFTER_MS
  if (thirds < 3 ? on.length === 0 : !on.some(mayReconnect))
    return { actions: [], waits: [], findings: left.length === 0 ? [] : [reportIncomplete(input, left)] }
  const actions = thirds < 3 ? nextActions(input, request, { on, thirds }) : []
  return { actions, waits: [waitUntilOff(on, request)], findings: [] }
}

type Selection = {
  readonly deadlineMinutes?: number | undefined
  readonly coordinatorHosts: readonly HostId[]
  /** The hosts that Drover is rebooting, which are powered off when they are back. */
  readonly rebooting: readonly HostId[]
}

/** Chooses the members that can be reached, and explains what their shutdown means. */
export const chooseShutdown = (
  input: PlannerInput,
  { deadlineMinutes = DEFAULT_DEADLINE_MINUTES, coordinatorHosts, rebooting }: Selection,
): Choice<RequestParams<'shutdown'>> => {
  const { cluster } = input.spec
  const members = membersOf(input).filter((member) => !isOff(member))
  const targets = members.filter((member) => isConnected(member) || rebooting.includes(member.id))
  const last = targets.filter(({ id }) => coordinatorHosts.includes(id))
  return {
    params: { hosts: [...idsOf(targets)], last: [...idsOf(last)], deadlineMinutes },
    findings: [
      finding('asks', createMessage('finding.shutdown', { cluster })),
      ...members
        .filter((member) => !targets.includes(member))
        .map((member) => hostFinding(input, ['asks', 'finding.shutdown.unreachable'], member)),
      // One host that can't be powered off must not keep the others running.
      ...findOldAgents('asks', targets),
      ...last.map((member) => hostFinding(input, ['note', 'finding.shutdown.coordinator'], member)),
    ],
  }
}
