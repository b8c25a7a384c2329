import * as z from 'zod'
import { K3S_LAYOUT } from './paths.ts'
import { kubeletArgOf } from './kubelet.ts'

/** The folders for k3s's programs. As with k3s's installer, /opt/bin is used if /usr/local/bin is read-only. */
export const BIN_FOLDERS = ['/usr/local/bin', '/opt/bin'] as const
export type BinFolder = (typeof BIN_FOLDERS)[number]

/**
 * Moves a path under /usr/local/bin to `folder`, where the host keeps its programs. Other paths are
 * unchanged.
 */
export const inBinFolder = (path: string, folder: BinFolder): string =>
  path.startsWith(`${BIN_FOLDERS[0]}/`) ? `${folder}${path.slice(BIN_FOLDERS[0].length)}` : path

export const KUBELET_FOLDER = '/var/lib/kubelet'

/**
 * The symlinks that record where a host keeps the data of k3s and of the kubelet. If k3s uses another data
 * folder, /var/lib/rancher/k3s also links to that folder, so paths below /var/lib/rancher/k3s are valid on
 * every host.
 */
export const FOLDER_LINKS = {
  data: '/var/lib/rancher/drover-data-dir',
  kubelet: '/var/lib/rancher/drover-root-dir',
} as const

/** The systemd drop-ins that keep k3s from starting before those folders are mounted. */
export const MOUNT_DROP_INS = ['k3s', 'k3s-agent'].map(
  (unit) => `/etc/systemd/system/${unit}.service.d/10-drover-mounts.conf`,
)

/** Folders that never belong to k3s alone, even when a symlink or an option points at them. */
export const SYSTEM_FOLDERS =
  '/ /bin /boot /dev /etc /home /lib /lib64 /media /opt /proc /root /run /sbin /srv /sys /tmp /usr /usr/local /var /var/cache /var/lib /var/log /var/opt /var/spool /var/tmp'

const SYSTEM_TREES =
  /^\/(?:bin|boot|dev|etc|lib|lib64|proc|sbin|sys|usr(?!\/local\/)|usr\/local\/s?bin)(?:\/|$)/
const TEMPORARY_TREES = /^\/(?:run|tmp|var\/run|var\/tmp)\//
const OWN_TREES = /^\/(?:var\/lib\/drover|opt\/drover|opt\/bin|var\/lib\/rancher\/(?:k3s\/|drover-|k3s\.|$))/

const PLAIN_PATH = /^(?:\/(?!\.\.?(?:\/|$))[\w.@+-]+)+$/

/** Returns why k3s or the kubelet can't keep its data in a folder, or undefined if it can. */
export const unusableFolderReason = (path: string): string | undefined => {
  if (SYSTEM_FOLDERS.split(' ').includes(path) || SYSTEM_TREES.test(path) || path === '/mnt')
    return 'is a folder of the system'
  if (path.length > 200 || !PLAIN_PATH.test(path))
    return 'must be an absolute path of letters, digits and . _ - + @'
  if (TEMPORARY_TREES.test(path)) return 'is for temporary files'
  return OWN_TREES.test(path) || path === '/var/lib/rancher' ? 'is used by Drover or k3s itself' : undefined
}

const folderSchema = () => z.string().max(4096).optional()

/** A host's folders, where they aren't the standard ones. */
export const k3sFoldersShape = () => ({
  data: folderSchema().describe("k3s's `data-dir`; absent: /var/lib/rancher/k3s"),
  kubelet: folderSchema().describe("the kubelet's `root-dir`; absent: /var/lib/kubelet"),
})
export type K3sFolders = { readonly data?: string | undefined; readonly kubelet?: string | undefined }

const otherThan = (standard: string, value: unknown): string | undefined => {
  const last: unknown = [value].flat().at(-1)
  const path = typeof last === 'string' ? last.replace(/(?<=[^/])\/+$/, '') : ''
  return path === '' || path === standard ? undefined : path
}

/** Returns the folders that k3s settings name. */
export const k3sFoldersOf = (settings: Readonly<Record<string, unknown>>): K3sFolders => {
  const data = otherThan(K3S_LAYOUT.data, settings['data-dir'])
  const kubelet = otherThan(KUBELET_FOLDER, kubeletArgOf(settings['kubelet-arg'], 'root-dir'))
  return { ...(data === undefined ? {} : { data }), ...(kubelet === undefined ? {} : { kubelet }) }
}
