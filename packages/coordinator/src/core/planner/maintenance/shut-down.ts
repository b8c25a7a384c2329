// Powers a cluster off within a deadline, and waits until its hosts are turned on again.
import {
  type Action,
  Capability,
  createMessage,
  type HostId,
  type PlannerInput,
  POWERED_OFF_BOOT,
  type RequestOfKind,
  type RequestParams,
  type RuleResult,
  type Wait,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { ruleResult, withWaits } from '../actions/rule-results.ts'
import { agentTooOldFinding } from '../agent-support.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { idsOf } from '../cluster-state/names.ts'
import { finding } from '../finding.ts'
import { missingSnapshot, snapshotCapableServers, takeSnapshotAction } from '../snapshots/snapshot-actions.ts'
import { hasRebootOrder, waitForReboot, waitUntilHealthy } from './reboot-waits.ts'
import { type Choice, hostFinding, requestedMembers } from './request.ts'

type Request = RequestOfKind<'reboot'>
type Target = Member & { readonly boot: string }

const DEFAULT_DEADLINE_MINUTES = 5
/**
 * How long the other hosts may take to boot once the first host is back. Each host gets the same time again
 * to become healthy.
 */
const RETURN_LIMIT_MS = 1_800_000
/** The wait with this key lasts until the first host is back, so its age is the time since the shutdown began. */
const WAIT_KEY = 'shutdown'

const isOrdered = (input: PlannerInput, target: Target): boolean =>
  target.external.boot === POWERED_OFF_BOOT || hasRebootOrder(input, target)

const isOff = ({ external, online }: Target): boolean => external.boot === POWERED_OFF_BOOT || !online.value

/** A host that is too busy to report in time needs its poweroff all the more. */
const isConnected = ({ online, clone }: Member): boolean => online.value && clone !== true

const hasReturned = ({ boot, external }: Target): boolean =>
  ![undefined, boot, POWERED_OFF_BOOT].includes(external.boot)

/** Waits until a host is turned on again. There is no time limit, because a cluster may stay off indefinitely. */
const waitForPower = (targets: readonly Target[], isDone: boolean): Wait => ({
  kind: 'shutdown',
  key: WAIT_KEY,
  reason: createMessage(isDone ? 'wait.shutdown.off' : 'wait.shutdown'),
  on: idsOf(targets),
  endsWhen: createMessage('wait.shutdown.ends'),
  limit: Number.MAX_SAFE_INTEGER,
  assume: { hosts: Object.fromEntries(targets.map(({ id, boot }) => [id, { boot: `after ${boot}` }])) },
})

const hasFailed = ({ tried }: PlannerInput, { key }: Action): boolean => (tried?.[key]?.said ?? null) !== null

/**
 * Returns null once the snapshot exists, or if it can't be taken. A failed snapshot must not keep the hosts
 * running.
 */
const takeSnapshot = (input: PlannerInput, { id }: Request): RuleResult | null => {
  const snapshot = missingSnapshot(
    input,
    `before-shutdown-${id.slice(-8)}`,
    createMessage('why.snapshot.shutdown'),
  )
  const server = snapshotCapableServers(input).find((one) => isReachable(input, one))
  if (snapshot === null || server === undefined) return null
  const action = takeSnapshotAction(input, server, snapshot)
  return hasFailed(input, action) ? null : ruleResult([action], [])
}

/** `change` is null, so that neither the one-server-at-a-time limit nor the quorum check applies. */
const powerOffAction = ({ spec: { cluster } }: PlannerInput, { id, boot }: Target): Action => ({
  ...makeAction(['host.reboot', id], { boot, powerOff: true }, createMessage('why.power-off', { cluster })),
  change: null,
})

/** Stops the run for a host that has stayed on. */
const reportFailure = (input: PlannerInput, target: Target): Wait => {
  const why = input.tried?.[powerOffAction(input, target).key]?.said ?? ''
  const reason = createMessage('finding.shutdown.failed', { host: target.name, why })
  return { ...waitForPower([target], false), kind: 'finding', key: `stays-on@${target.id}`, reason, limit: 0 }
}

type Stages = Readonly<Record<'ordered' | 'failed' | 'pending', readonly Target[]>>

const stagesOf = (input: PlannerInput, targets: readonly Target[]): Stages => {
  const rest = targets.filter((target) => !isOrdered(input, target))
  const failed = rest.filter((target) => hasFailed(input, powerOffAction(input, target)))
  return {
    ordered: targets.filter((target) => isOrdered(input, target)),
    failed,
    pending: rest.filter((target) => !failed.includes(target) && isConnected(target)),
  }
}

const thirdsOfDeadline = ({ now, waiting }: PlannerInput, { params }: Request): number =>
  (3 * (now - (waiting[WAIT_KEY] ?? now))) / (params.timeoutMinutes * 60_000)

/**
 * The snapshot may use the first third of the time until the deadline. The last third is reserved for
 * powering off the hosts that the coordinator runs on.
 */
const powerOff = (input: PlannerInput, request: Request, targets: readonly Target[]): RuleResult => {
  const thirds = thirdsOfDeadline(input, request)
  const { ordered, failed, pending } = stagesOf(input, targets)
  const snapshot = ordered.length > 0 || thirds >= 1 ? null : takeSnapshot(input, request)
  if (snapshot !== null) return withWaits(snapshot, [waitForPower(targets, false)])
  const isEarly = ({ id }: Target): boolean => request.params.powerOff?.last.includes(id) !== true
  const isLastDue = !pending.some(isEarly) && (thirds >= 2 || ordered.filter(isEarly).every(isOff))
  const actions = pending
    .filter((target) => isLastDue || isEarly(target))
    .map((target) => powerOffAction(input, target))
  const isDone = isLastDue && pending.length === 0
  const failures = isDone ? failed.map((target) => reportFailure(input, target)) : []
  return ruleResult(actions, [waitForPower(targets, isDone && failed.length === 0), ...failures])
}

/**
 * Powers the hosts off, then waits for them to return. Once any host has booted again, power is assumed to be
 * back, and the hosts that haven't been powered off yet stay on.
 */
export const shutDown = (input: PlannerInput, request: Request): RuleResult => {
  const targets = requestedMembers(input, request.params.hosts)
  if (targets.length > 0 && !targets.some(hasReturned)) return powerOff(input, request, targets)
  const waits = targets.flatMap((target) =>
    !hasReturned(target) && isOrdered(input, target)
      ? waitForReboot(input, target, RETURN_LIMIT_MS)
      : (waitUntilHealthy(input, target, RETURN_LIMIT_MS) ?? []),
  )
  return ruleResult([], waits)
}

type Selection = {
  readonly deadlineMinutes?: number | undefined
  readonly coordinatorHosts: readonly HostId[]
}

/** Chooses all connected members, and explains what their shutdown means. */
export const chooseShutdown = (
  input: PlannerInput,
  { deadlineMinutes = DEFAULT_DEADLINE_MINUTES, coordinatorHosts }: Selection,
): Choice<RequestParams<'reboot'>> => {
  const { cluster, shutdownGraceSeconds } = input.spec
  const targets = membersOf(input).filter(isConnected)
  const last = targets.filter(({ id }) => coordinatorHosts.includes(id))
  return {
    params: {
      hosts: targets.map(({ id, external }) => ({ id, boot: external.boot ?? '', evicts: false })),
      voters: [],
      timeoutMinutes: deadlineMinutes,
      powerOff: { last: [...idsOf(last)] },
    },
    findings: [
      finding('asks', createMessage('finding.shutdown', { cluster })),
      ...(shutdownGraceSeconds === undefined
        ? [finding('asks', createMessage('finding.shutdown.no-grace', { cluster }))]
        : []),
      ...membersOf(input)
        .filter((member) => !targets.includes(member))
        .map((member) => hostFinding(input, ['asks', 'finding.shutdown.unreachable'], member)),
      ...targets
        .filter(({ capability }) => capability < Capability.shutdown)
        .map((member) => agentTooOldFinding(member, createMessage('agent-too-old.shutdown'))),
      ...last.map((member) => hostFinding(input, ['note', 'finding.shutdown.coordinator'], member)),
    ],
  }
}
