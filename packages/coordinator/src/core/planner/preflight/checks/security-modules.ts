import { K3S_LAYOUT } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { BIN_FOLDERS, k3sFoldersOf, KUBELET_FOLDER } from '@drover/protocol/systems'
import type { HostCheck } from './check.ts'

export const checkSelinux: HostCheck = ({ measured: { traits }, role, spec, host }) => {
  if (traits?.selinux === undefined) return null
  const { enforcing, policy } = traits.selinux
  if (!enforcing || policy) return []
  return [[k3sOptionsFor(spec, role, host.name)['selinux'] === true ? 'fatal' : 'asks']]
}

/** k3s's policy labels only the standard folders. */
export const checkSelinuxFolders: HostCheck = ({ measured: { traits }, role, spec, host }) => {
  if (traits?.selinux === undefined) return null
  const { data, kubelet } = k3sFoldersOf(k3sOptionsFor(spec, role, host.name))
  const folders = [
    { folder: data, standard: K3S_LAYOUT.data },
    { folder: kubelet, standard: KUBELET_FOLDER },
  ]
  return folders.flatMap(({ folder, standard }) =>
    folder === undefined || traits.selinux?.enforcing !== true
      ? []
      : [['asks', { folder, standard }] as const],
  )
}

export const checkFapolicyd: HostCheck = ({ measured: { traits }, role, spec, host }) => {
  if (traits?.fapolicyd === undefined) return []
  const { allowed } = traits.fapolicyd
  const { data = K3S_LAYOUT.data, kubelet = KUBELET_FOLDER } = k3sFoldersOf(
    k3sOptionsFor(spec, role, host.name),
  )
  // fapolicyd compares path prefixes, so the first entry covers k3s's binaries and scripts, but no other
  // program in that folder.
  const needed = [
    `${traits.binFolder ?? BIN_FOLDERS[0]}/k3s`,
    ...[data, kubelet, '/run/k3s', '/opt/cni', '/opt/drover', '/var/lib/drover'].map(
      (folder) => `${folder}/`,
    ),
  ]
  const missing = needed.filter((path) => !allowed.some((prefix) => path.startsWith(prefix)))
  return missing.length === 0 ? [] : [['asks', { folders: missing.join(' ') }]]
}
