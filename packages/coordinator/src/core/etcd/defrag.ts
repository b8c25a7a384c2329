// A defragmentation compacts etcd once, defragments the members one by one, and clears the NOSPACE alarm. It
// isn't part of a run, so that it also works while a run has stopped or k3s keeps exiting. Its progress is
// tracked from the steps' results.
import {
  type ClusterSpec,
  createMessage,
  formatMessage,
  type HostId,
  type Message,
  type StepResult,
  type Time,
} from '@drover/protocol'
import {
  type EtcdDefrag,
  type EtcdDefragMember,
  type EtcdProblem,
  type EtcdSizes,
  hasRoomToDisarm,
  isWorthDefragmenting,
} from '@drover/protocol/etcd'
import type { EtcdCluster } from './servers.ts'
import { isMaintenanceWindowOpen } from '../planner/upgrade/maintenance-window.ts'

export type DefragStep = {
  readonly kind: 'etcd.compact' | 'etcd.defrag' | 'etcd.disarm'
  readonly host: HostId
}

type Member = EtcdDefragMember & { readonly hostId: HostId }

/** The stored state of a cluster's running or last defragmentation. */
export type Defrag = Omit<EtcdDefrag, 'members' | 'progress'> & {
  /** The cluster's UID and incarnation when it started. */
  readonly uid: string
  readonly incarnation: number
  readonly members: readonly Member[]
  readonly compacted: StepResult<'etcd.compact'> | null
  readonly isDisarmed: boolean
  /** The step in flight. */
  readonly step: (DefragStep & { readonly order: string }) | null
}

type DefragStart = Pick<Defrag, 'id' | 'uid' | 'incarnation' | 'trigger' | 'requestedBy' | 'startedAt'>

export const newDefrag = ({ servers, isFull }: EtcdCluster, start: DefragStart): Defrag => ({
  ...start,
  state: 'running',
  endedAt: null,
  wasFull: isFull,
  failure: null,
  members: servers.map(({ host, hostId, sizeMb, quotaMb }) => ({
    host,
    hostId,
    state: 'pending',
    sizeBeforeMb: sizeMb,
    sizeAfterMb: null,
    quotaMb,
  })),
  compacted: null,
  isDisarmed: false,
  step: null,
})

/** Returns a member that is still too large for the alarm to be cleared. */
export const overfullMemberOf = ({
  members,
}: Defrag): { host: string; size: number; quota: number } | undefined =>
  members
    .map(({ host, sizeAfterMb, quotaMb }) => ({ host, size: sizeAfterMb ?? 0, quota: quotaMb ?? Infinity }))
    .find(({ size, quota }) => !hasRoomToDisarm({ sizeMb: size, quotaMb: quota }))

const MAX_QUOTA_GB = 8

/** Says how to raise a quota in this spec, or returns null if there is no larger one. */
export const describeQuotaChange = (
  { options, servers, nodes }: ClusterSpec,
  quotaMb: number,
): string | null => {
  if (quotaMb >= MAX_QUOTA_GB * 1024) return null
  const isOption = JSON.stringify([options, servers, nodes]).includes('quota-backend-bytes')
  const next = Math.min(MAX_QUOTA_GB, Math.max(2, Math.ceil(quotaMb / 512)))
  return formatMessage(createMessage(isOption ? 'etcd.quota.option' : 'etcd.quota.field', { next }))
}

const liveDataProblem = (
  spec: ClusterSpec,
  member: { host: string; size: number; quota: number },
): EtcdProblem => {
  const change = describeQuotaChange(spec, member.quota)
  const remedy = change === null ? 'etcd.remedy.data-max' : 'etcd.remedy.data'
  return {
    message: formatMessage(createMessage('etcd.problem.data', member)),
    remedy: formatMessage(createMessage(remedy, { cluster: spec.cluster, change: change ?? '' })),
  }
}

/** The API servers compact every five minutes, which is enough unless a user is waiting or etcd is full. */
const needsCompaction = ({ compacted, trigger, wasFull }: Defrag): boolean =>
  compacted === null && (trigger === 'request' || wasFull)

/**
 * Returns the next step, or how the defragmentation ends. The leader goes last, in case its pause causes an
 * election.
 */
export const nextDefragStep = (
  defrag: Defrag,
  { servers }: EtcdCluster,
  spec: ClusterSpec,
): DefragStep | { readonly failure: EtcdProblem | null } => {
  const leader = servers.find((server) => server.leader)?.hostId
  const members = defrag.members
    .filter(({ hostId }) => servers.some((server) => server.hostId === hostId))
    .toSorted((a, b) => Number(a.hostId === leader) - Number(b.hostId === leader))
  const first = members[0]
  const pending = members.find(({ state }) => state === 'pending')
  if (first === undefined) return { failure: null }
  if (needsCompaction(defrag)) return { kind: 'etcd.compact', host: first.hostId }
  if (pending !== undefined) return { kind: 'etcd.defrag', host: pending.hostId }
  if (!defrag.wasFull || defrag.isDisarmed) return { failure: null }
  const overfull = overfullMemberOf(defrag)
  return overfull === undefined
    ? { kind: 'etcd.disarm', host: first.hostId }
    : { failure: liveDataProblem(spec, overfull) }
}

/**
 * A member that wasn't responding is reported with the size of its database file. etcd grows that file in
 * advance, so the size may be too high by this much.
 */
const FILE_SLACK_MB = 17

/**
 * Records the result of a member's defragmentation step. If k3s restarted, it may have defragmented the
 * member before the step measured its size.
 */
export const withMemberResult = (defrag: Defrag, host: HostId, result: StepResult<'etcd.defrag'>): Defrag => {
  const finish = (member: Member): Member => {
    const reported = member.sizeBeforeMb ?? 0
    const sizeBeforeMb = reported > result.sizeBeforeMb + FILE_SLACK_MB ? reported : result.sizeBeforeMb
    const state = result.sizeMb < sizeBeforeMb ? 'defragmented' : 'skipped'
    return { ...member, state, sizeBeforeMb, sizeAfterMb: result.sizeMb, quotaMb: result.quotaMb }
  }
  const others = defrag.members.filter(({ hostId }) => hostId !== host)
  return {
    ...defrag,
    wasFull: defrag.wasFull || result.alarm,
    members: [
      ...others.filter(({ state }) => state !== 'pending'),
      ...defrag.members.filter(({ hostId }) => hostId === host).map(finish),
      ...others.filter(({ state }) => state === 'pending'),
    ],
  }
}

/** Returns the event for a defragmentation that has ended. */
export const describeDefragOutcome = (cluster: string, { failure, members, wasFull }: Defrag): Message => {
  if (failure !== null) return createMessage('etcd.defrag.failed', { cluster, reason: failure.message })
  const before = Math.max(0, ...members.map(({ sizeBeforeMb }) => sizeBeforeMb ?? 0))
  const after = Math.max(0, ...members.map(({ sizeAfterMb }) => sizeAfterMb ?? 0))
  if (wasFull) return createMessage('etcd.defrag.cleared', { cluster, after })
  return members.some(({ state }) => state === 'defragmented')
    ? createMessage('etcd.defrag.done', { cluster, before, after })
    : createMessage('etcd.defrag.no-gain', { cluster })
}

type AutomaticTrigger = Exclude<EtcdDefrag['trigger'], 'request'>

const MIN_UNUSED_MB = 100
/** With fewer members, the Kubernetes API pauses while a member is being defragmented. */
const MIN_REDUNDANT_MEMBERS = 3
/** Copying this much takes about a second. */
const SHORT_PAUSE_MB = 100

const isFragmented = ({ sizeMb, usedMb }: EtcdSizes): boolean =>
  sizeMb - usedMb >= Math.max(MIN_UNUSED_MB, sizeMb / 2)

const isNearQuota = (sizes: EtcdSizes): boolean =>
  sizes.sizeMb >= sizes.quotaMb * 0.8 &&
  sizes.sizeMb - sizes.usedMb >= sizes.quotaMb * 0.1 &&
  isWorthDefragmenting(sizes)

/** Returns why etcd should be defragmented now without a request, or null. */
export const automaticDefragTrigger = (
  { servers, isFull }: EtcdCluster,
  spec: Pick<ClusterSpec, 'etcd' | 'upgrade'>,
  now: Time,
): AutomaticTrigger | null => {
  if (spec.etcd?.defrag === false) return null
  if (isFull) return 'full'
  const sizes = servers.flatMap(({ sizeMb, usedMb, quotaMb }) =>
    sizeMb === null || usedMb === null ? [] : [{ sizeMb, usedMb, quotaMb }],
  )
  if (sizes.some(isNearQuota)) return 'near-quota'
  if (!sizes.some(isFragmented)) return null
  const mayPause =
    spec.upgrade?.window === undefined
      ? servers.length >= MIN_REDUNDANT_MEMBERS || sizes.every(({ usedMb }) => usedMb <= SHORT_PAUSE_MB)
      : isMaintenanceWindowOpen(spec, now)
  return mayPause ? 'fragmented' : null
}
