import {
  createMessage,
  formatMessage,
  type HostTraits,
  type HostView,
  K3S_LAYOUT,
  type LostHost,
} from '@drover/protocol'

type Volumes = NonNullable<HostTraits['volumes']>

/** The directory where k3s stores local-path volumes. */
export const LOCAL_VOLUMES_DIR = `${K3S_LAYOUT.data}/storage`

/** How many volumes a message lists by name. */
const MAX_LISTED = 5

/** Formats a host's volumes for a message. `undefined` means that the host hasn't reported them. */
export const formatVolumes = (volumes: Volumes | undefined): string => {
  if (volumes === undefined) return formatMessage(createMessage('volumes.untold'))
  const names = volumes.names.slice(0, MAX_LISTED)
  const more = volumes.count - names.length
  return more > 0
    ? formatMessage(createMessage('volumes.more', { names: names.join(', '), more }))
    : names.join(', ')
}

/** Returns the volumes that a host has reported since it was declared lost, or undefined if it hasn't yet. */
export const volumesReportedSinceLoss = (
  { measured }: Pick<HostView, 'measured'>,
  { at }: Pick<LostHost, 'at'>,
): Volumes | undefined =>
  measured !== undefined && measured.seenAt > at ? measured.value.traits?.volumes : undefined

/**
 * True if a host must not be wiped: it came back after being replaced automatically and may have local
 * volumes. Their data exists nowhere else, and no operator agreed to delete it.
 */
export const isKeptForLocalVolumes = (host: HostView | undefined, lost: LostHost | undefined): boolean =>
  host?.online.value === true && lost?.unasked === true && volumesReportedSinceLoss(host, lost)?.count !== 0

/** True for a replaced host whose volumes outlast its k3s, until a person deletes them. */
export const leavesVolumesBehind = (host: Pick<HostView, 'measured'>, lost: LostHost | undefined): boolean =>
  lost?.keepsVolumes === true && volumesReportedSinceLoss(host, lost)?.count !== 0
