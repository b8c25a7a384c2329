import { createMessage, formatMessage, type HostId, type Message } from '@drover/protocol'
import { COORDINATOR_SERIES, type SignedManifest } from '@drover/protocol/backups'
import type { SeriesPlacement } from '../../core/backups/place-copies.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import {
  type CopyHolder,
  type ProblemScope,
  problemsWithSeries,
  standingOf,
  hostCopyStateOf,
} from '../catalog/host-copy-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { type BackupLocation, hostLocationKey } from '../../fleet/state/backup-location.ts'
import type { CopyPass, Target } from './next-order.ts'
import { readCopyFromHost } from './read-copy.ts'
import { isReachable } from './update-placement.ts'
import type { OrderDeps } from '../../fleet/context.ts'

const unreachableMessage = (state: FleetState, host: HostId): Message | null =>
  isReachable(state, host) ? null : createMessage('copies.unreachable', { host: hostNameOf(state, host) })

/**
 * Returns the error to show for a host, or null. Failures to store a series are ignored once the host is no
 * longer chosen for that series.
 */
const errorOf = ({ state, duties }: CopyPass, host: HostId, { problems }: CopyHolder): string | null => {
  const series = duties.get(host) ?? []
  const scopes: readonly ProblemScope[] = [
    'proof',
    'read',
    'policy',
    ...series.map((one) => `series/${one}` as const),
    ...(series.includes(COORDINATOR_SERIES) ? ['release' as const] : []),
    'drop',
  ]
  const [problem] = scopes.flatMap((scope) => problems.get(scope) ?? [])
  const message = unreachableMessage(state, host) ?? problem?.message
  return message === undefined ? null : formatMessage(message)
}

const locationOf = (context: OrderDeps, pass: CopyPass, { host, holder }: Target): BackupLocation => {
  const { state, local, now } = pass
  const isLocal = hostCopyStateOf(state).localHosts.has(host)
  const counted = (isReachable(state, host) && holder.listedAt !== null ? [...holder.copies] : [])
    .filter(([, copy]) => standingOf(holder, copy, now) === 'proved')
    // A recovered coordinator may run on a host that holds copies. A copy there doesn't count as a second
    // location if the coordinator has the same backup.
    .filter(([path]) => !isLocal || !local.has(path))
  return {
    kind: 'host',
    host,
    name: hostNameOf(state, host),
    copies: new Map(counted.map(([, { manifest, text }]) => [manifest.id, { manifest, text }])),
    checkedAt: holder.listedAt,
    error: errorOf(pass, host, holder),
    read: (backup, signal) => readCopyFromHost(context, { host, backup }, signal),
  }
}

/** Lists each host that has copies, or should have some, in `state.backupLocations`. */
export const publishLocations = (context: OrderDeps, pass: CopyPass): void => {
  const { backupLocations } = context.state
  const hostCopies = hostCopyStateOf(context.state)
  for (const [key, { kind }] of backupLocations) if (kind === 'host') backupLocations.delete(key)
  for (const [host, holder] of hostCopies.holders) {
    const isUsed = pass.duties.get(host)?.some((series) => pass.copyable.has(series)) === true
    if (isUsed || holder.copies.size > 0)
      backupLocations.set(hostLocationKey(host), locationOf(context, pass, { host, holder }))
  }
}

/** Only the recovery key opens the coordinator's own backup on another machine. */
export const isCopyable = ({ manifest }: SignedManifest): boolean =>
  manifest.cluster !== null || manifest.recipients.length > 0

export type HostCopyStatus = {
  /** Whether a host on another machine exists that the settings allow, even if it can't be used now. */
  readonly isPossible: boolean
  /** The chosen hosts that have an intact copy of the backup. */
  readonly holders: readonly HostId[]
  /**
   * Why a chosen host lacks the backup, or why no host is chosen, with the next step. Null if all chosen
   * hosts have the backup.
   */
  readonly missing: Message | null
}

const OBSTACLE_MESSAGES = {
  unreachable: 'copies.unreachable',
  'old-agent': 'copies.old-agent',
  excluded: 'copies.excluded',
} as const

const blockedMessage = (state: FleetState, blocked: SeriesPlacement['blocked']): Message =>
  blocked === null
    ? createMessage('copies.no-other-host')
    : createMessage(OBSTACLE_MESSAGES[blocked.obstacle], { host: hostNameOf(state, blocked.host) })

const lackingMessage = (state: FleetState, host: HostId, series: string): Message => {
  const holder = hostCopyStateOf(state).holders.get(host)
  const [problem] = holder === undefined ? [] : problemsWithSeries(holder, series)
  return (
    unreachableMessage(state, host) ??
    problem?.message ??
    createMessage('copies.pending', { host: hostNameOf(state, host) })
  )
}

const unusableMessage = (newest: SignedManifest | undefined): Message | null => {
  if (newest === undefined) return createMessage('copies.no-backup')
  return isCopyable(newest) ? null : createMessage('copies.no-recovery-key')
}

/**
 * Says whether the newest backup of a series can be on another host, and why it isn't. Returns null for the
 * first seconds after the coordinator's start or the cluster's creation, when no hosts are chosen yet.
 */
export const hostCopyStatusOf = (
  state: FleetState,
  series: string,
  newest: SignedManifest | undefined,
): HostCopyStatus | null => {
  const placement = hostCopyStateOf(state).placements?.get(series)
  if (placement === undefined) return null
  const { holders: chosen, blocked } = placement
  if (chosen.length === 0) {
    const isPossible = blocked !== null && blocked.obstacle !== 'excluded'
    return { isPossible, holders: [], missing: blockedMessage(state, blocked) }
  }
  const holders = chosen.filter(
    (host) =>
      state.backupLocations.get(hostLocationKey(host))?.copies.has(newest?.manifest.id ?? '') === true,
  )
  const lacking = chosen.find((host) => !holders.includes(host))
  const missing =
    lacking === undefined ? null : (unusableMessage(newest) ?? lackingMessage(state, lacking, series))
  return { isPossible: true, holders, missing }
}
