import { ADDON_CHARTS } from '@drover/protocol'
import { disabledComponentsOf } from '@drover/protocol/spec'
import { helmChartFile } from './chart.ts'
import type { AddonRenderer } from './addon-file.ts'

/**
 * The replica count never exceeds the number of schedulable hosts, and more than three are rarely worth the
 * disk space.
 */
const MAX_REPLICAS = 3

/**
 * Renders Longhorn. Two default storage classes would conflict, so k3s's local-storage stays the default
 * unless it is disabled.
 */
export const renderLonghorn: AddonRenderer = (addon, { spec, settled: resolved }) => {
  const areServersTainted = (spec.servers.taints ?? []).some(({ effect }) => effect !== 'PreferNoSchedule')
  const hosts = Object.values(resolved.roles).filter((role) => role === 'agent' || !areServersTainted)
  const replicas = Math.min(MAX_REPLICAS, Math.max(1, hosts.length))
  const disabled = disabledComponentsOf(spec)
  return [
    helmChartFile(addon, ADDON_CHARTS.longhorn, {
      persistence: { defaultClass: disabled.includes('local-storage'), defaultClassReplicaCount: replicas },
      defaultSettings: { defaultReplicaCount: replicas },
    }),
  ]
}
