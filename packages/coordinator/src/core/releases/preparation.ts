// Decides what each host downloads ahead of an upgrade, and when it tries again.
import { type HostId, type PlannerInput, type StepParams, type Time, isBelowFloor } from '@drover/protocol'
import { remainingMembersOf } from '../planner/cluster-state/members.ts'
import { orderFailureOf, type OrderState } from '../run/order.ts'
import { imagesToPull } from './component-images.ts'

export type HostDownloads = Omit<StepParams<'binary.prepare'>, 'unpack'>

/** `input` has the spec and the artifacts of the upgrade. Hosts that install image archives pull nothing. */
export const downloadsByHost = (
  input: PlannerInput,
  newImages: readonly string[],
): ReadonlyMap<HostId, HostDownloads> => {
  const { version, origin } = input.spec.k3s
  const entries = remainingMembersOf(input).flatMap((member): [HostId, HostDownloads][] => {
    const { id, arch, own } = member
    const files = input.resolved.artifacts[arch]
    const isUpgraded = (own.k3s?.runs ?? version) === version
    if (files === undefined || isUpgraded || isBelowFloor(member)) return []
    const pull = files.images.length > 0 ? [] : imagesToPull(input, member, newImages)
    return [[id, { version, origin, arch, sha256: files.binary, images: [...files.images], pull }]]
  })
  return new Map(entries)
}

export type PreparationResult =
  /** `denied` is for a host whose policy forbids the step. */
  | { readonly state: 'prepared' | 'denied'; readonly at: Time }
  | { readonly state: 'failed'; readonly at: Time; readonly since: Time; readonly why: string }

const RETRY_MS = { min: 300_000, max: 3_600_000, maxIfAwaited: 600_000 } as const
/** A disk may fill up after the download. */
const RECHECK_MS = 6 * 3_600_000

export const isPreparationDue = (
  last: PreparationResult | undefined,
  now: Time,
  isAwaited: boolean,
): boolean => {
  if (last === undefined) return true
  if (last.state !== 'failed') return now - last.at >= RECHECK_MS
  const max = isAwaited ? RETRY_MS.maxIfAwaited : RETRY_MS.max
  return now - last.at >= Math.min(max, Math.max(RETRY_MS.min, last.at - last.since))
}

/** `outcome` is undefined for an order that is forgotten, which happens only after its success. */
export const resultAfter = (
  last: PreparationResult | undefined,
  outcome: OrderState | undefined,
  at: Time,
): PreparationResult | undefined => {
  const why = outcome === undefined ? null : orderFailureOf(outcome)
  if (outcome === undefined || why === null) return { state: 'prepared', at }
  // A box that was switched off meanwhile hasn't failed.
  if (outcome.kind === 'abandoned' && outcome.reason === 'unreachable') return last
  if ('code' in outcome && outcome.code === 'order.policy') return { state: 'denied', at }
  return { state: 'failed', at, since: last?.state === 'failed' ? last.since : at, why }
}
