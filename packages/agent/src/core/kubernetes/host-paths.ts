// A pod's own hostPath volumes belong to no claim, so no backup and no move covers them.

type Mounting = {
  readonly containers: readonly {
    readonly volumeMounts: readonly { readonly name: string; readonly readOnly?: boolean | undefined }[]
  }[]
  readonly volumes: readonly {
    readonly name: string
    readonly hostPath?: { readonly path: string; readonly type: string } | undefined
  }[]
}

export type HostPath = {
  readonly volume: string
  readonly path: string
  /** The kubelet doesn't start the pod without it. */
  readonly mustExist: boolean
  /** The pod may write its own files there. */
  readonly holdsData: boolean
}

/** What every host has of its own. */
const SYSTEM_PATH =
  /^\/(?:$|(?:dev|proc|sys|run|boot|lib|usr|tmp|var\/(?:run|log|lib\/(?:kubelet|rancher|longhorn)))(?:\/|$)|etc\/?$|etc\/(?:localtime|timezone|machine-id|ssl|cni))/
const SPECIAL_FILES: readonly string[] = ['CharDevice', 'BlockDevice', 'Socket']

export const hostPathsOf = ({ containers, volumes }: Mounting): readonly HostPath[] => {
  const written = containers.flatMap(({ volumeMounts }) => volumeMounts).filter(({ readOnly }) => !readOnly)
  return volumes.flatMap(({ name, hostPath }) => {
    if (hostPath === undefined) return []
    const { path, type } = hostPath
    const isOwn = !SYSTEM_PATH.test(path) && !SPECIAL_FILES.includes(type)
    return {
      volume: name,
      path,
      mustExist: type !== '' && !type.endsWith('OrCreate'),
      holdsData: isOwn && written.some((mount) => mount.name === name),
    }
  })
}
