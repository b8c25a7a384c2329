import { ADDON_CHARTS, type Role } from '@drover/protocol'
import { disabledComponentsOf, k3sOptionsFor } from '@drover/protocol/spec'
import { k3sFoldersOf } from '@drover/protocol/systems'
import { helmChartFile } from './chart.ts'
import type { AddonRenderer, ApprovedConfig } from '../desired-state/addon-file.ts'
import { blockingTaintsOf } from '../desired-state/node-labels.ts'

/**
 * The replica count never exceeds the number of schedulable hosts, and more than three are rarely worth the
 * disk space.
 */
const MAX_REPLICAS = 3

/** Counts the hosts that have neither their role's taint nor one of their own. */
const schedulableHostCount = ({ spec, resolved }: ApprovedConfig, revision: number): number => {
  const groups = { server: spec.servers, agent: spec.agents }
  const isTainted = (role: Role): boolean => blockingTaintsOf(groups[role]).length > 0
  if (revision < 1)
    return Object.values(resolved.roles).filter((role) => role === 'agent' || !isTainted(role)).length
  const counted = (['server', 'agent'] as const).flatMap((role) =>
    isTainted(role) ? (groups[role]?.names ?? []) : [],
  )
  const single = Object.entries(spec.nodes ?? {}).filter(
    ([name, node]) => blockingTaintsOf(node).length > 0 && !counted.includes(name),
  )
  return Object.values(resolved.roles).filter((role) => !isTainted(role)).length - single.length
}

/**
 * Returns the kubelet's `root-dir` if the spec sets the same one for all hosts. On k3s, Longhorn assumes the
 * default, and its CSI driver then registers with no kubelet.
 */
const kubeletRootDirOf = ({ spec, resolved }: ApprovedConfig): string | undefined => {
  const roles = [...new Set(Object.values(resolved.roles))]
  const [first, ...others] = roles.flatMap((role) =>
    [undefined, ...Object.keys(spec.nodes ?? {})].map(
      (name) => k3sFoldersOf(k3sOptionsFor(spec, role, name)).kubelet,
    ),
  )
  return others.every((folder) => folder === first) ? first : undefined
}

/**
 * Renders Longhorn. Two default storage classes would conflict, so k3s's local-storage stays the default
 * unless it is disabled.
 */
export const renderLonghorn: AddonRenderer = (addon, approved) => {
  const replicas = Math.min(
    MAX_REPLICAS,
    Math.max(1, schedulableHostCount(approved, addon.resolved.revision)),
  )
  const disabled = disabledComponentsOf(approved.spec)
  const kubeletRootDir = addon.resolved.revision < 2 ? undefined : kubeletRootDirOf(approved)
  return [
    helmChartFile(addon, ADDON_CHARTS.longhorn, {
      persistence: { defaultClass: disabled.includes('local-storage'), defaultClassReplicaCount: replicas },
      defaultSettings: { defaultReplicaCount: replicas },
      ...(kubeletRootDir === undefined ? {} : { csi: { kubeletRootDir } }),
    }),
  ]
}
