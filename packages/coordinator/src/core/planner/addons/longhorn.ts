import { ADDON_CHARTS, type Role } from '@drover/protocol'
import { disabledComponentsOf } from '@drover/protocol/spec'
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
 * Renders Longhorn. Two default storage classes would conflict, so k3s's local-storage stays the default
 * unless it is disabled.
 */
export const renderLonghorn: AddonRenderer = (addon, approved) => {
  const replicas = Math.min(
    MAX_REPLICAS,
    Math.max(1, schedulableHostCount(approved, addon.resolved.revision)),
  )
  const disabled = disabledComponentsOf(approved.spec)
  return [
    helmChartFile(addon, ADDON_CHARTS.longhorn, {
      persistence: { defaultClass: disabled.includes('local-storage'), defaultClassReplicaCount: replicas },
      defaultSettings: { defaultReplicaCount: replicas },
    }),
  ]
}
