// The requirements of k3s for a container and a file system. The plan checks them against a host's inventory,
// and the CLI checks them over SSH before it installs anything.
import type { HostTraits } from '../inventory/traits.ts'
import { KUBELET_SYSCTLS } from '../k3s/kubelet.ts'
import type { HostCheckCode } from '../messages/catalog/check-messages.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'

/**
 * The systemd version of RHEL 8, which has `Type=exec` backported from systemd 240. deploy/install.sh checks
 * the same number.
 */
export const OLDEST_SYSTEMD = 239

type K3sOptions = Readonly<Record<string, unknown>>

/** A host check that fails, with its arguments other than the host's name. */
export type UnmetRequirement = {
  readonly code: HostCheckCode
  readonly args: Readonly<Record<string, string | number>>
}

/** The kubelet sets each of these sysctls if its value differs, and exits if the write fails. */
export const REQUIRED_SYSCTLS = {
  ...KUBELET_SYSCTLS,
  'kernel.keys.root_maxkeys': 1_000_000,
  'kernel.keys.root_maxbytes': 25_000_000,
} as const

/** True if a flag or config file turns on the kubelet's feature gate for user namespaces, outside comments. */
export const mentionsUserNamespaceGate = (text: string): boolean =>
  /^[^#\n]*KubeletInUserNamespace"?[=:] {0,8}true/im.test(text)

const hasUserNamespaceGate = (options: K3sOptions, files: ClusterSpec['files'] = []): boolean =>
  [options['kubelet-arg'] ?? [], files.map(({ content }) => content)]
    .flat()
    .some((text) => typeof text === 'string' && mentionsUserNamespaceGate(text))

/**
 * Lists the reasons why the kubelet would exit in a container. In a user namespace, a feature gate lets the
 * kubelet keep running.
 */
export const unmetContainerRequirements = (
  container: HostTraits['container'],
  options: K3sOptions,
  files?: ClusterSpec['files'],
): readonly UnmetRequirement[] => {
  if (container === undefined) return []
  const { kind, kmsg, lockedSysctls, userNamespace } = container
  const settings = Object.entries(REQUIRED_SYSCTLS)
    .filter(([name]) => lockedSysctls.includes(name))
    .map(([name, value]) => `${name}=${String(value)}`)
    .join(' ')
  const unmet: readonly UnmetRequirement[] = [
    ...(kmsg ? [] : [{ code: 'finding.kmsg', args: { kind } } as const]),
    ...(settings === '' ? [] : [{ code: 'finding.proc-sys', args: { kind, settings } } as const]),
  ]
  if (userNamespace === undefined || unmet.length === 0) return unmet
  return userNamespace.isAllowed || hasUserNamespaceGate(options, files)
    ? []
    : [{ code: 'finding.user-namespace', args: { kind } }]
}

/** containerd's folder, below k3s's data folder. It may be a mount of its own. */
export const CONTAINERD_SUBFOLDER = 'agent/containerd'

/** File systems that can't back containerd's overlayfs snapshotter. */
const NO_OVERLAY = /^(?:overlay|nfs|cifs|smb|9p|vfat|exfat|fuse|ecryptfs)/
/** overlayfs works on ZFS from 2.2, whose development builds are numbered 2.1.99. */
const ZFS_WITHOUT_OVERLAY = /^(?:0\.|2\.0\.|2\.1\.(?!99))/

const usesOverlayfs = (options: K3sOptions): boolean =>
  (options['snapshotter'] ?? 'overlayfs') === 'overlayfs' &&
  options['docker'] !== true &&
  options['container-runtime-endpoint'] === undefined

/**
 * Lists the reasons why containerd couldn't unpack images on a file system. `zfs` is the version of the ZFS
 * kernel module.
 */
export const unmetStorageRequirements = (
  { filesystem, zfs = '' }: { readonly filesystem: string; readonly zfs?: string | undefined },
  options: K3sOptions,
): readonly UnmetRequirement[] => {
  if (!usesOverlayfs(options)) return []
  if (filesystem === 'zfs' && ZFS_WITHOUT_OVERLAY.test(zfs))
    return [{ code: 'finding.zfs', args: { version: zfs } }]
  return NO_OVERLAY.test(filesystem) ? [{ code: 'finding.filesystem', args: { filesystem } }] : []
}
