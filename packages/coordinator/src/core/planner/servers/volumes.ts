import { type HostTraits, type HostView, K3S, type Lost, render, say } from '@drover/protocol'

type Volumes = NonNullable<HostTraits['volumes']>

/** The directory where k3s stores local-path volumes. */
export const VOLUMES_FOLDER = `${K3S.data}/storage`

/** How many volumes a message lists by name. */
const NAMED = 5

/** Formats a host's volumes for a message. `undefined` means that the host hasn't reported them. */
export const volumesText = (volumes: Volumes | undefined): string => {
  if (volumes === undefined) return render(say('volumes.untold'))
  const names = volumes.names.slice(0, NAMED)
  const more = volumes.count - names.length
  return more > 0 ? render(say('volumes.more', { names: names.join(', '), more })) : names.join(', ')
}

/** Returns the volumes that a host has reported since it was declared lost, or undefined if it hasn't yet. */
export const volumesSince = (
  { measured }: Pick<HostView, 'measured'>,
  { at }: Pick<Lost, 'at'>,
): Volumes | undefined =>
  measured !== undefined && measured.seenAt > at ? measured.value.traits?.volumes : undefined

/**
 * True for a host that came back after being replaced automatically, unless it is known to have no volumes.
 * Their data exists nowhere else, and no operator agreed to delete it.
 */
export const isSpared = (host: HostView | undefined, lost: Lost | undefined): boolean =>
  host?.online.value === true && lost?.unasked === true && volumesSince(host, lost)?.count !== 0
