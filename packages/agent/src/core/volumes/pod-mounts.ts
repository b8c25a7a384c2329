// Finds a CSI or NFS volume among the kubelet's mounts. Its folder `pods` may be anywhere.

const POD_MOUNT = /\/pods\/([\da-f-]+)\/volumes\/kubernetes\.io~([^/]+)\/([^/]+)(.*)/s
/** What follows the volume's name. Anything else is a mount inside the volume. */
const ENDINGS: Readonly<Record<string, string>> = { csi: '/mount', nfs: '', 'empty-dir': '' }

type PodMount = {
  readonly path: string
  readonly pod: string
  readonly name: string
  readonly isMarker: boolean
}

const podMountsIn = (points: readonly string[]): readonly PodMount[] =>
  [...new Set(points)].flatMap((path) => {
    const [, pod, kind = '', name = '', ending] = POD_MOUNT.exec(path) ?? []
    const isVolume = pod !== undefined && ending === ENDINGS[kind]
    return isVolume ? [{ path, pod, name, isMarker: kind === 'empty-dir' }] : []
  })

/** Returns the UIDs of the pods for which the kubelet has made these mounts. */
export const podsOfMounts = (points: readonly string[]): readonly string[] =>
  points.flatMap((path) => POD_MOUNT.exec(path)?.[1] ?? [])

/** Returns where a pod has a PersistentVolume. */
export const findPodMount = (
  points: readonly string[],
  wanted: { readonly pod: string; readonly volume: string },
): string | undefined =>
  podMountsIn(points).find(
    ({ pod, name, isMarker }) => !isMarker && pod === wanted.pod && name === wanted.volume,
  )?.path

/**
 * Returns the volume of the pod that has an emptyDir with this name. A second such pod is an imitation, which
 * must not get the data.
 */
export const findMarkedMount = (points: readonly string[], marker: string): string | undefined => {
  const all = podMountsIn(points)
  const [marked, ...others] = all.filter(({ name, isMarker }) => isMarker && name === marker)
  return others.length > 0
    ? undefined
    : all.find(({ pod, isMarker }) => !isMarker && pod === marked?.pod)?.path
}
