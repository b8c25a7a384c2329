import { createMessage, type HostId, type Message } from '@drover/protocol'
import type { SignedManifest } from '@drover/protocol/backups'
import type { SeriesPlacement } from '../../core/host-copies/place-copies.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { problemsWithSeries } from '../../fleet/state/host-copies.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { unreachableMessage } from './locations.ts'
import { hostLocationKey } from '../../fleet/state/archives.ts'

/** Only the recovery key opens the coordinator's own backup on another machine. */
export const isCopyable = ({ manifest }: SignedManifest): boolean =>
  manifest.cluster !== null || manifest.recipients.length > 0

export type HostCopyStatus = {
  /** Whether a host on another machine exists that the settings allow, even if it can't be used now. */
  readonly isPossible: boolean
  /** The chosen hosts that have an intact copy of the backup. */
  readonly holders: readonly HostId[]
  /** Why a chosen host lacks it, or why none is chosen, with the next step. Null if all chosen hosts have it. */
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
  const holder = state.hostCopies.holders.get(host)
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
  const placement = state.hostCopies.placements?.get(series)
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
