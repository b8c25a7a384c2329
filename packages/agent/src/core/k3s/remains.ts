import { DROVER, K3S, ROUTE, uninstallOf, unitFileOf, VIP } from '@drover/protocol'

/** The network interfaces created by k3s, flannel and Drover's dummy default route. */
export const K3S_LINKS = [
  'cni0',
  'flannel.1',
  'flannel-v6.1',
  'kube-ipvs0',
  'flannel-wg',
  'flannel-wg-v6',
  ROUTE.link,
] as const

/**
 * Folders that only k3s writes to. Uninstall deletes them, except for anything that the user mounted or
 * symlinked there.
 */
export const K3S_FOLDERS = [
  K3S.data,
  '/run/k3s',
  '/run/flannel',
  '/var/lib/kubelet',
  '/var/lib/cni',
  '/var/log/pods',
  '/var/log/containers',
] as const

/** Files that Drover or k3s wrote to folders that also hold the user's files. */
export const K3S_FILES = [
  K3S.dropIn,
  K3S.adopted,
  K3S.released,
  K3S.releasedServerToken,
  K3S.releasedAgentToken,
  K3S.serverToken,
  K3S.agentToken,
  K3S.kubeconfig,
  K3S.killall,
  uninstallOf('server'),
  uninstallOf('agent'),
  unitFileOf('server'),
  unitFileOf('agent'),
  ROUTE.unitFile,
  VIP.unitFile,
  VIP.config,
  K3S.nextBinary,
  K3S.binary,
] as const

/** Drover's marker files for k3s. The claim isn't listed, because it is deleted last. */
export const K3S_MARKS = [
  DROVER.schedules,
  DROVER.fired,
  DROVER.vip,
  DROVER.started,
  DROVER.held,
  DROVER.installed,
  DROVER.wasActive,
  `${DROVER.state}/previous/k3s`,
] as const

/** Folders that may hold the user's files. Uninstall removes them only if they are empty. */
export const SHARED_FOLDERS = [
  K3S.dropIns,
  '/etc/rancher/k3s',
  '/etc/rancher',
  '/var/lib/rancher',
  '/run/netns',
  '/run/nri',
  ...['/volume/exec', '/volume', ''].map((name) => `/usr/libexec/kubernetes/kubelet-plugins${name}`),
  '/usr/libexec/kubernetes',
  `${DROVER.state}/previous`,
]

/** Prefixes of the mount points created by k3s's containers, pods and plugins. */
const OWN_MOUNTS = [
  '/run/k3s/containerd',
  '/var/lib/kubelet/pods/',
  '/var/lib/kubelet/plugins/',
  '/run/netns/cni-',
] as const

/** Returns true if a path is inside a folder, at any depth. */
export const isBelow = (path: string, folder: string): boolean =>
  path.startsWith(folder === '/' ? folder : `${folder}/`)

/** Pairs each k3s folder with its real path after resolving symlinks. */
export type Whereabouts = readonly (readonly [folder: string, real: string])[]

/**
 * Converts a real path back to the path that k3s uses. The kernel reports mounts and executables with
 * symlinks resolved.
 */
export const asNamed = (where: Whereabouts, path: string): string => {
  const holding = where.filter(([, real]) => path === real || isBelow(path, real))
  const [folder, real] = holding.toSorted(([, a], [, b]) => b.length - a.length)[0] ?? ['', '']
  return `${folder}${path.slice(real.length)}`
}

/** Returns the mounts created by k3s, deepest and newest first. */
export const ownMounts = (mounts: readonly string[], where: Whereabouts = []): readonly string[] =>
  mounts.filter((point) => OWN_MOUNTS.some((own) => asNamed(where, point).startsWith(own))).toReversed()

/** The process details needed to find k3s's processes. */
export type Seen = {
  readonly pid: number
  readonly parent: number
  readonly exe: string
  readonly contained?: true
}

/**
 * Returns the PIDs of programs run from k3s's data folder, and of their descendants. A k3s inside a container
 * (k3d) has the same paths and is excluded. Children come first, so that after an interrupted kill the rest
 * can still be found through their parents.
 */
export const k3sTree = (processes: readonly Seen[], where: Whereabouts = []): readonly number[] => {
  const found = new Set(
    processes
      .filter(({ contained }) => contained !== true)
      .filter(({ exe }) => isBelow(asNamed(where, exe), `${K3S.data}/data`) || exe === K3S.binary)
      .map((one) => one.pid),
  )
  for (let before = -1; before !== found.size;) {
    before = found.size
    for (const one of processes) if (found.has(one.parent)) found.add(one.pid)
  }
  return [...found].toReversed()
}
