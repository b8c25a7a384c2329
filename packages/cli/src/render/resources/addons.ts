import type { ClusterResponse } from '@drover/protocol'
import type { ResourceListing } from '../text/list-output.ts'
import { renderTable } from '../text/columns.ts'

type Addon = NonNullable<ClusterResponse['addons']>[number]

const stateOf = ({ applied, ready, changedOn, rolledBack, hasUpdate, managed }: Addon): string => {
  if (managed === false) return 'handed over'
  if (changedOn.length > 0) return `changed by hand on ${changedOn.join(', ')}`
  if (rolledBack) return 'rolled back'
  if (ready) return hasUpdate ? 'ready, update available' : 'ready'
  return applied ? 'not ready' : 'not applied'
}

/** Columns of `get addons`. */
export const ADDON_LISTING: ResourceListing<Addon & { readonly cluster: string }> = {
  name: ({ name }) => name,
  none: 'No add-ons. To install one, list it under addons in the spec.',
  columns: [
    ['NAME', ({ name }) => name],
    ['CLUSTER', ({ cluster }) => cluster],
    ['VERSION', ({ version }) => version ?? '-'],
    ['STATE', stateOf],
  ],
  wide: [['MESSAGE', ({ said: message }) => message ?? '-']],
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
