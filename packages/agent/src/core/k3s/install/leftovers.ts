import {
  DROVER_LAYOUT,
  FALLBACK_ROUTE,
  K3S_LAYOUT,
  k3sUnitFileOf,
  uninstallScriptOf,
  VIP_SETTINGS,
} from '@drover/protocol'
import { FOLDER_LINKS } from '@drover/protocol/systems'
import { isK3sBinaryPath } from './programs.ts'

// What Cilium and Calico leave on a host when their pods are killed. The patterns are extended regular
// expressions, which k3s-killall.sh uses too.
/** Matches the whole name of a Cilium or Calico link. Fallback tunnels such as tunl0 can't be deleted. */
export const CNI_LINK_PATTERN = [
  'cilium_(host|net|vxlan|geneve|wg0|ipip4|ipip6)',
  'lxc(_health|[0-9a-f]{12})',
  'vxlan(-v6)?[.]calico',
  '(wireguard|wg-v6|bpfin|bpfout)[.]cali',
  'cali[0-9a-f]{11}',
].join('|')

const CNI_LINK_REGEX = new RegExp(`^(?:${CNI_LINK_PATTERN})$`)

export const isCniLink = (name: string): boolean => CNI_LINK_REGEX.test(name)

/**
 * Matches Cilium's and Calico's chains and rules in iptables-save output, but not a rule that only mentions
 * their names.
 */
export const CNI_RULE_PATTERN = '(^:|^-A | -[jg] )((OLD_)?CILIUM_|cali-)|--comment "?cali:'

export const CNI_NFT_TABLES = ['ip calico', 'ip6 calico', 'arp calico-arp'] as const

/**
 * The `ip` arguments that delete Calico's routes on links that aren't deleted: Felix's routes, and BIRD's
 * routes through the IP-in-IP tunnel.
 */
export const CALICO_ROUTE_FLUSHES = [
  ['-4', 'route', 'flush', 'proto', '80'],
  ['-6', 'route', 'flush', 'proto', '80'],
  ['-4', 'route', 'flush', 'dev', 'tunl0', 'proto', 'bird'],
] as const

/** calico-node creates this folder. If it is missing, the routes in `CALICO_ROUTE_FLUSHES` aren't Calico's. */
export const CALICO_FOLDER = '/run/calico'

/** The pins that keep Cilium's programs attached to the host's interfaces and sockets. */
export const CILIUM_BPF_LINKS = '/sys/fs/bpf/cilium'

/**
 * Cilium's and Calico's CNI configs, and Calico's token. A leftover config would make the next k3s on this
 * host use a CNI that isn't running.
 */
export const CNI_FILES = [
  '05-cilium.conflist',
  '05-cilium.conf',
  '10-calico.conflist',
  '10-canal.conflist',
  'calico-kubeconfig',
].map((name) => `/etc/cni/net.d/${name}`)

/** The network interfaces created by k3s, flannel and Drover's dummy default route. */
const K3S_INTERFACES: readonly string[] = [
  'cni0',
  'flannel.1',
  'flannel-v6.1',
  'kube-ipvs0',
  'flannel-wg',
  'flannel-wg-v6',
  FALLBACK_ROUTE.link,
]

/** True for a link that k3s, its CNI or Drover created. */
export const isK3sLink = (name: string): boolean => K3S_INTERFACES.includes(name) || isCniLink(name)

/**
 * Folders that only k3s writes to. Uninstall deletes them, except for anything that the user mounted or
 * symlinked there.
 */
export const K3S_FOLDERS = [
  K3S_LAYOUT.data,
  '/run/k3s',
  '/run/flannel',
  '/var/lib/kubelet',
  FOLDER_LINKS.kubelet,
  '/var/lib/cni',
  '/var/log/pods',
  '/var/log/containers',
] as const

/**
 * What a host keeps when it changes its role: local-path volumes, image archives and pulled images. None of
 * them holds credentials of k3s.
 */
export const FOLDERS_KEPT_FOR_REJOIN: readonly string[] = [
  `${K3S_LAYOUT.data}/storage`,
  K3S_LAYOUT.images,
  `${K3S_LAYOUT.data}/agent/containerd`,
]

/** The installed k3s release: its binary, the files that the binary unpacks, and Drover's install record. */
export const K3S_RELEASE_PATHS: readonly string[] = [
  K3S_LAYOUT.binary,
  K3S_LAYOUT.nextBinary,
  ...K3S_LAYOUT.links,
  `${K3S_LAYOUT.data}/data`,
  DROVER_LAYOUT.installed,
]

/** The kubelet writes its own drop-in for a graceful shutdown, and never removes it. */
export const SYSTEMD_DROP_INS = [
  DROVER_LAYOUT.logindFile,
  DROVER_LAYOUT.systemSliceFile,
  '/etc/systemd/logind.conf.d/99-kubelet.conf',
] as const

/** Files that Drover, k3s or its CNI wrote to folders that also hold the user's files. */
export const K3S_FILES = [
  K3S_LAYOUT.dropIn,
  K3S_LAYOUT.adopted,
  K3S_LAYOUT.released,
  K3S_LAYOUT.releasedServerToken,
  K3S_LAYOUT.releasedAgentToken,
  K3S_LAYOUT.serverToken,
  K3S_LAYOUT.agentToken,
  K3S_LAYOUT.kubeconfig,
  K3S_LAYOUT.killall,
  uninstallScriptOf('server'),
  uninstallScriptOf('agent'),
  k3sUnitFileOf('server'),
  k3sUnitFileOf('agent'),
  FALLBACK_ROUTE.unitFile,
  ...SYSTEMD_DROP_INS,
  VIP_SETTINGS.unitFile,
  VIP_SETTINGS.config,
  ...CNI_FILES,
  K3S_LAYOUT.nextBinary,
  K3S_LAYOUT.binary,
] as const

/**
 * The files in which Drover records the state of k3s on this host. The cluster membership record (claim.json)
 * isn't listed, because uninstall deletes it last.
 */
export const K3S_MARKER_FILES = [
  DROVER_LAYOUT.schedules,
  DROVER_LAYOUT.fired,
  DROVER_LAYOUT.vip,
  DROVER_LAYOUT.started,
  DROVER_LAYOUT.held,
  DROVER_LAYOUT.fileHashes,
  DROVER_LAYOUT.specFiles,
  DROVER_LAYOUT.nodePassword,
  DROVER_LAYOUT.secretMasks,
  DROVER_LAYOUT.installed,
  DROVER_LAYOUT.wasActive,
  DROVER_LAYOUT.revision,
  DROVER_LAYOUT.etcdRecord,
  DROVER_LAYOUT.etcdStopped,
  DROVER_LAYOUT.restoredWorkloads,
  DROVER_LAYOUT.previousBinary,
  DROVER_LAYOUT.workingSettings,
] as const

/** Folders that may hold the user's files. Uninstall removes them only if they are empty. */
export const FOLDERS_REMOVED_IF_EMPTY = [
  K3S_LAYOUT.dropIns,
  '/etc/rancher/k3s',
  '/etc/rancher',
  '/var/lib/rancher',
  '/etc/systemd/logind.conf.d',
  '/etc/systemd/system/system.slice.d',
  '/run/netns',
  '/run/nri',
  ...['/volume/exec', '/volume', ''].map((name) => `/usr/libexec/kubernetes/kubelet-plugins${name}`),
  '/usr/libexec/kubernetes',
  `${DROVER_LAYOUT.state}/previous`,
]

/** Prefixes of the mount points created by k3s's containers, pods and plugins. */
const K3S_MOUNT_PREFIXES = [
  '/run/k3s/containerd',
  '/var/lib/kubelet/pods/',
  '/var/lib/kubelet/plugins/',
  `${FOLDER_LINKS.kubelet}/pods/`,
  `${FOLDER_LINKS.kubelet}/plugins/`,
  '/run/netns/cni-',
] as const

/** Returns true if a path is inside a folder, at any depth. */
export const isInsideFolder = (path: string, folder: string): boolean =>
  path.startsWith(folder === '/' ? folder : `${folder}/`)

/** Pairs each k3s folder with its real path after resolving symlinks. */
export type RealFolderPaths = readonly (readonly [folder: string, real: string])[]

/**
 * Converts a real path back to the path that k3s uses. The kernel reports mounts and executables with
 * symlinks resolved.
 */
export const toLogicalPath = (realPaths: RealFolderPaths, path: string): string => {
  const containing = realPaths.filter(([, real]) => path === real || isInsideFolder(path, real))
  const [folder, real] = containing.toSorted(([, a], [, b]) => b.length - a.length)[0] ?? ['', '']
  return `${folder}${path.slice(real.length)}`
}

/** Returns the mounts created by k3s, deepest and newest first. */
export const k3sMounts = (mounts: readonly string[], realPaths: RealFolderPaths = []): readonly string[] =>
  mounts
    .filter((point) => K3S_MOUNT_PREFIXES.some((own) => toLogicalPath(realPaths, point).startsWith(own)))
    .toReversed()

export type ProcessEntry = {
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
export const k3sProcessTree = (
  processes: readonly ProcessEntry[],
  realPaths: RealFolderPaths = [],
): readonly number[] => {
  const found = new Set(
    processes
      .filter(({ contained }) => contained !== true)
      .filter(
        ({ exe }) =>
          isInsideFolder(toLogicalPath(realPaths, exe), `${K3S_LAYOUT.data}/data`) || isK3sBinaryPath(exe),
      )
      .map((one) => one.pid),
  )
  for (let before = -1; before !== found.size;) {
    before = found.size
    for (const one of processes) if (found.has(one.parent)) found.add(one.pid)
  }
  return [...found].toReversed()
}
