import { dirname, join } from 'node:path/posix'
import type { ScannedFile } from './scan-file.ts'

/** The subfolders of each source folder, from the lowest up. Each may import only the ones before it. */
export const LAYERS: Readonly<Record<string, string>> = {
  'packages/coordinator/src':
    'system core store fleet hosts backups failover clusters health automation api app',
  'packages/coordinator/src/core':
    'adoption backups volumes quorum planner loss logs notify paths etcd diff run effects reconciler health rollouts releases templates',
  'packages/coordinator/src/core/planner': `cluster-state addresses waits desired-state actions vip upgrade drift encryption firewall failover addons
    cni kubelet host-setup adoption invariants rotation snapshots restore os-updates preflight membership resolve defaults maintenance etcd`,
  'packages/coordinator/src/backups':
    'archives catalog snapshots host-copies targets volumes loss recovery evacuation drills retention tasks',
  'packages/protocol/src': `base errors api wire text secrets schedule net backups volumes firewall k3s failover inventory facts
    wire-messages inspections etcd requests resources messages systems kubeconfig health rollouts agent-update maintenance steps
    planner files spec options templates routes summary alerts node`,
  'packages/agent/src':
    'core host schedule facts drift-repair health inventory steps failover runner link resident main',
  'packages/cli/src': `input client queries render bundle lists completion kubeconfig follow actions maintenance agent-updates ssh
    direct support-bundle up coordinator site commands`,
  'packages/dashboard/src': 'live on-demand parts screens',
}

type Imports = Pick<ScannedFile, 'path' | 'localImports'>

/** Returns the direct subfolder of `root` that contains a file, or null if there is none. */
const folderIn = (root: string, path: string): string | null => {
  const [folder, ...rest] = path.startsWith(`${root}/`) ? path.slice(root.length + 1).split('/') : []
  return folder === undefined || rest.length === 0 ? null : folder
}

/** Lists the imports of a later folder, type imports included, and the folders that `layers` lacks. */
export const findLayerViolations = (
  root: string,
  layers: string,
  files: readonly Imports[],
): readonly string[] => {
  const order = layers.split(/\s+/)
  const violations = files.flatMap(({ path, localImports }) => {
    const from = folderIn(root, path)
    if (from === null) return []
    if (!order.includes(from)) return [`${root}/${from} isn't listed in scripts/shape/layers.ts`]
    return localImports
      .filter(
        (local) => order.indexOf(folderIn(root, join(dirname(path), local)) ?? '') > order.indexOf(from),
      )
      .map((local) => `${path} imports ${local}`)
  })
  return [...new Set(violations)]
}
