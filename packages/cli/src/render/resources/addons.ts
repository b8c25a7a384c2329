import type { ClusterResponse } from '@drover/protocol'
import { renderTable } from '../text/table.ts'

type Addon = NonNullable<ClusterResponse['addons']>[number]

const stateOf = ({ applied, ready, changedOn }: Addon): string => {
  if (changedOn.length > 0) return `changed by hand on ${changedOn.join(', ')}`
  if (ready) return 'ready'
  return applied ? 'not ready' : 'not applied'
}

/** Renders a cluster's add-ons as a table. Returns no lines if it has none. */
export const addonLines = ({ addons = [] }: Pick<ClusterResponse, 'addons'>): readonly string[] =>
  addons.length === 0
    ? []
    : renderTable(
        ['ADD-ON', 'VERSION', 'STATE'],
        addons.map((addon) => [addon.name, addon.version ?? '-', stateOf(addon)]),
      )
        .trimEnd()
        .split('\n')
