import { K3S_LAYOUT } from '@drover/protocol'
import { FOLDER_LINKS, SYSTEM_FOLDERS } from '@drover/protocol/systems'

const DB_ENTRIES = '.metadata etcd etcd-* reset-flag snapshots state.db*'
const KUBELET_ENTRIES =
  '*_manager_state *_pods_state checkpoints device-plugins image_manager pki plugins plugins_registry pod-resources pods'
const POD_ENTRIES = '*-*-*-*-* [0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f]*'

/**
 * Shell globs for the entries that k3s writes in each of its folders. A symlinked folder may also hold the
 * user's files, so only these entries are deleted from it.
 */
export const K3S_FOLDER_CONTENTS: Readonly<Record<string, string>> = {
  [K3S_LAYOUT.data]: 'agent data drover-next drover-prepared server storage',
  [`${K3S_LAYOUT.data}/agent`]:
    'client-* containerd etc images k3scontroller.kubeconfig kubelet.kubeconfig kubeproxy.kubeconfig pod-manifests server-ca.crt serving-kubelet.*',
  [`${K3S_LAYOUT.data}/agent/containerd`]: 'bin containerd*.log io.containerd.* lib opt tmpmounts',
  [`${K3S_LAYOUT.data}/data`]: '.lock cni current previous [0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f]*',
  [`${K3S_LAYOUT.data}/server`]:
    'agent-token before-etcd-* cred db db.* drover-next-ca etc kine.sock* manifests node-token static tls tls-* token',
  [`${K3S_LAYOUT.data}/server/db`]: DB_ENTRIES,
  // A restore keeps the old db folder (or symlink) under the name `db.*`, with the same entries.
  [`${K3S_LAYOUT.data}/server/db.*`]: DB_ENTRIES,
  [`${K3S_LAYOUT.data}/server/db/etcd`]: 'config member name',
  [`${K3S_LAYOUT.data}/storage`]: 'pvc-*',
  '/run/k3s': 'containerd',
  '/run/flannel': 'subnet.env',
  '/var/lib/kubelet': KUBELET_ENTRIES,
  '/var/lib/kubelet/pods': POD_ENTRIES,
  [FOLDER_LINKS.kubelet]: KUBELET_ENTRIES,
  [`${FOLDER_LINKS.kubelet}/pods`]: POD_ENTRIES,
  '/var/lib/cni': 'cache flannel networks results',
  '/var/log/pods': '*_*_*',
  '/var/log/containers': '*_*_*.log',
}

/**
 * Folders that hold the user's own files and backups. If one is a symlink or a mount, uninstall keeps it with
 * all its contents.
 */
export const USER_DATA_FOLDERS: readonly string[] = [
  K3S_LAYOUT.images,
  `${K3S_LAYOUT.data}/server/manifests`,
  `${K3S_LAYOUT.data}/server/db/snapshots`,
]

const matches = (globs: string, name: string): boolean =>
  globs
    .split(' ')
    .some((glob) =>
      new RegExp(`^${glob.replaceAll('.', String.raw`\.`).replaceAll('*', '[^/]*')}$`).test(name),
    )

/** Returns a predicate that tests whether k3s wrote an entry of this folder, or null if the folder is unknown. */
export const k3sEntryMatcher = (folder: string): ((name: string) => boolean) | null => {
  const found = Object.entries(K3S_FOLDER_CONTENTS).find(([pattern]) => matches(pattern, folder))
  return found === undefined ? null : (name) => matches(found[1], name)
}

/** Returns true if a folder is a system folder, or a home folder according to the given /etc/passwd contents. */
export const isSystemOrHomeFolder = (folder: string, passwd: string): boolean =>
  SYSTEM_FOLDERS.split(' ').includes(folder) ||
  passwd.split('\n').some((line) => line.split(':')[5] === folder)
