import {
  createMessage,
  nextWindowOpening,
  type PlannerInput,
  type Time,
  type Wait,
  wallClockOf,
} from '@drover/protocol'
import { hasOutdatedSharedSettings } from '../actions/start-action.ts'
import { certificateRotation } from '../desired-state/rotation.ts'
import { hasPendingUpgrade } from '../cluster-state/host-state.ts'
import type { Member } from '../cluster-state/members.ts'
import { idsOf } from '../cluster-state/names.ts'
import { isRestartRepair } from '../cluster-state/restart-reason.ts'

const WINDOW_WAIT_KEY = 'window@upgrade'

type Spec = Pick<PlannerInput['spec'], 'upgrade'>

/** True for the wait for the maintenance window, which ends on its own. */
export const isWindowWait = ({ kind }: Wait): boolean => kind === 'window'

/** True if the previous round was waiting for the maintenance window. */
export const waitedForWindow = (waiting: PlannerInput['waiting']): boolean =>
  Object.hasOwn(waiting, WINDOW_WAIT_KEY)

/** Returns when the spec's window next opens, or null if it is open or there is none. */
export const nextOpening = ({ upgrade }: Spec, now: Time): Time | null => {
  const clock = upgrade?.window === undefined ? null : wallClockOf(upgrade.timeZone)
  return upgrade?.window === undefined || clock === null
    ? null
    : nextWindowOpening(upgrade.window, clock, now)
}

/** True while the spec's maintenance window is open. False without a window, so nothing starts automatically. */
export const isMaintenanceWindowOpen = (spec: Spec, now: Time): boolean =>
  spec.upgrade?.window !== undefined && nextOpening(spec, now) === null

/**
 * Returns when the maintenance window next opens, or null if upgrades may begin now. A plan preview marks the
 * window as open, so that it can list the later steps.
 */
const opensAt = ({ spec, view, now }: PlannerInput): Time | null =>
  view.facts.window?.value === 'open' ? null : nextOpening(spec, now)

/** Formats a time as `2026-12-26 at 02:00` in the window's time zone. */
export const formatWindowTime = (timeZone: string, at: Time): string =>
  new Date(wallClockOf(timeZone)?.(at) ?? at).toISOString().slice(0, 16).replace('T', ' at ')

/** True if a host needs a restart only to renew its certificates, and no user requested an immediate rotation. */
const isRenewal = (input: PlannerInput, member: Member): boolean =>
  member.own.k3s?.current === true &&
  certificateRotation.isBehind(input, member) &&
  !hasOutdatedSharedSettings(input, member) &&
  !input.requests.some(
    ({ kind, state, params }) => kind === 'rotate' && state === 'open' && params.inWindow !== true,
  )

/**
 * Only a working k3s can wait for the window. A host that is down, faulty, already drained, being downgraded
 * or moving to a new address restarts immediately.
 */
const mayWait = (input: PlannerInput, member: Member): boolean =>
  input.upkeepHosts === undefined &&
  member.own.k3s?.state === 'active' &&
  !isRestartRepair(input, member) &&
  member.external.drained !== true &&
  member.external.isMoving !== true &&
  (hasPendingUpgrade(member) || isRenewal(input, member))

/** Returns the members whose restart must wait for the maintenance window. Empty while it is open. */
export const membersWaitingForWindow = (
  input: PlannerInput,
  members: readonly Member[],
): readonly Member[] => {
  const waiting =
    input.spec.upgrade?.window === undefined ? [] : members.filter((member) => mayWait(input, member))
  return waiting.length === 0 || opensAt(input) === null ? [] : waiting
}

/** Waits until the maintenance window opens, however long that takes. */
export const waitForMaintenanceWindow = (input: PlannerInput, waiting: readonly Member[]): Wait => {
  const { window = '', timeZone = 'UTC' } = input.spec.upgrade ?? {}
  const opens = opensAt(input) ?? input.now
  return {
    kind: 'window',
    key: WINDOW_WAIT_KEY,
    reason: waiting.some(hasPendingUpgrade)
      ? createMessage('wait.window', { version: input.spec.k3s.version, window, timeZone })
      : createMessage('wait.window.renew', { window, timeZone }),
    on: idsOf(waiting),
    endsWhen: createMessage('wait.window.ends', { opens: formatWindowTime(timeZone, opens) }),
    limit: opens - (input.waiting[WINDOW_WAIT_KEY] ?? input.now),
    assume: { cluster: { window: 'open' } },
  }
}
