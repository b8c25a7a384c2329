// Remembers which hosts a shutdown has powered off. The record outlasts the run, which ends by its deadline.
import type { HostId, Ms, Time } from '@drover/protocol'

/** How long the other hosts may take to boot once the first has. */
const RETURN_LIMIT_MS: Ms = 1_800_000

export type HostShutdown = {
  /** The boot that is to end. */
  readonly boot: string
  /** How far its poweroff got. Absent if none was sent. */
  readonly stage?: 'sent' | 'accepted'
  /** Why the host refused or failed. */
  readonly error?: string
  /** The power had returned after its poweroff, so it may have been booting when this shutdown began. */
  readonly mayBeBooting?: true
}

export type ShutdownRecord = {
  /** Null while the run is active. */
  readonly endedAt: Time | null
  /** Set once a host has booted again, or the run was cancelled. No host is expected to be off after it. */
  readonly returnBy: Time | null
  readonly hosts: Readonly<Record<HostId, HostShutdown>>
}

/** `boot` is undefined until the host has connected to this coordinator process. */
export type HostPower = { readonly id: HostId; readonly isOnline: boolean; readonly boot: string | undefined }

const hasBooted = ({ hosts }: ShutdownRecord, { id, boot }: HostPower): boolean =>
  boot !== undefined && hosts[id] !== undefined && hosts[id].boot !== boot

/** A host is expected to be off from its poweroff until it boots, or the time for its return has passed. */
export const isExpectedOff = (record: ShutdownRecord | undefined, host: HostPower, now: Time): boolean =>
  record?.hosts[host.id]?.stage === 'accepted' &&
  !host.isOnline &&
  !hasBooted(record, host) &&
  now < (record.returnBy ?? Infinity)

/** Whether a host is running although its cluster was shut down, and no host has booted since. */
export const hasStayedOn = (record: ShutdownRecord | undefined, host: HostPower): boolean =>
  record !== undefined &&
  record.endedAt !== null &&
  record.returnBy === null &&
  host.isOnline &&
  !hasBooted(record, host)

export type ClusterPower = 'on' | 'off' | 'starting'

export const clusterPowerOf = (
  record: ShutdownRecord | undefined,
  hosts: readonly HostPower[],
  now: Time,
): ClusterPower => {
  if (record === undefined || !hosts.some((host) => isExpectedOff(record, host, now))) return 'on'
  return record.returnBy === null ? 'off' : 'starting'
}

export type ShutdownInput = {
  /** The state of the cluster's last run, if that is a shutdown. */
  readonly run: 'active' | 'cancelled' | 'ended'
  /** The members, with what their latest poweroff says, and the boot of their last report. */
  readonly hosts: readonly (HostPower & { readonly order?: HostShutdown; readonly lastBoot: string })[]
  readonly now: Time
}

/** Hosts that are still off from an earlier shutdown are part of the new one. */
const startRecord = (before: ShutdownRecord | undefined, { hosts, now }: ShutdownInput): ShutdownRecord => ({
  endedAt: null,
  returnBy: null,
  hosts: Object.fromEntries(
    Object.entries(before?.hosts ?? {})
      .filter(([id]) => hosts.some((host) => host.id === id && isExpectedOff(before, host, now)))
      .map(([id, host]) => [id, before?.returnBy === null ? host : { ...host, mayBeBooting: true }]),
  ),
})

/** Such a host has only been slower than the others, so it must not end their shutdown. */
const isLateBoot = (known: HostShutdown | undefined, boot: string): boolean =>
  known?.mayBeBooting === true && known.boot !== boot

/** Until a host has got its poweroff, a new boot is only the end of a reboot, and no return of the power. */
const withProgress = (record: ShutdownRecord, { hosts }: ShutdownInput): ShutdownRecord => {
  const entries = hosts.map(({ id, order, boot, lastBoot }) => {
    const known = record.hosts[id]
    if (boot !== undefined && isLateBoot(known, boot)) return [id, { boot }] as const
    if (known?.stage === 'accepted') return [id, { ...known, ...order, stage: known.stage }] as const
    return [id, order ?? (known?.stage === 'sent' ? known : { boot: boot ?? lastBoot })] as const
  })
  return { ...record, hosts: Object.fromEntries(entries) }
}

/** A cluster of which no host went off simply keeps running, after an alert that lasts this long. */
const isOver = (record: ShutdownRecord, { hosts, now }: ShutdownInput): boolean =>
  record.endedAt !== null &&
  clusterPowerOf(record, hosts, now) === 'on' &&
  (record.returnBy !== null || now - record.endedAt >= RETURN_LIMIT_MS)

const withTimes = (record: ShutdownRecord, { run, hosts, now }: ShutdownInput): ShutdownRecord => {
  const isReturning = run === 'cancelled' || hosts.some((host) => hasBooted(record, host))
  return {
    ...record,
    endedAt: record.endedAt ?? (run === 'active' ? null : now),
    returnBy: record.returnBy ?? (isReturning ? now + RETURN_LIMIT_MS : null),
  }
}

/** Returns a cluster's record as it stands now, or undefined once no host is expected to be off. */
export const advanceShutdownRecord = (
  before: ShutdownRecord | undefined,
  input: ShutdownInput,
): ShutdownRecord | undefined => {
  const current = input.run === 'active' && before?.endedAt !== null ? startRecord(before, input) : before
  if (current === undefined) return undefined
  const next = withTimes(current.endedAt === null ? withProgress(current, input) : current, input)
  return isOver(next, input) ? undefined : next
}
