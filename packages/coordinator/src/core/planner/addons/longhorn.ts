import { CHARTS } from '@drover/protocol'
import { disabledIn } from '../../spec/options.ts'
import { chartPart } from './chart.ts'
import type { Render } from './part.ts'

/**
 * The replica count never exceeds the number of schedulable hosts, and more than three are rarely worth the
 * disk space.
 */
const MOST_COPIES = 3

/**
 * Renders Longhorn. Two default storage classes would conflict, so k3s's local-storage stays the default
 * unless it is disabled.
 */
export const renderLonghorn: Render = (addon, { spec, settled }) => {
  const isKeptOff = (spec.servers.taints ?? []).some(({ effect }) => effect !== 'PreferNoSchedule')
  const hosts = Object.values(settled.roles).filter((role) => role === 'agent' || !isKeptOff)
  const copies = Math.min(MOST_COPIES, Math.max(1, hosts.length))
  const off = disabledIn(spec)
  return [
    chartPart(addon, CHARTS.longhorn, {
      persistence: { defaultClass: off.includes('local-storage'), defaultClassReplicaCount: copies },
      defaultSettings: { defaultReplicaCount: copies },
    }),
  ]
}
