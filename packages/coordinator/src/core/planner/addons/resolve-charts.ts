import {
  type AddonSpec,
  builtInAddonChart,
  isSameJson,
  type ResolvedChart,
  type ResolvedConfig,
} from '@drover/protocol'
import { managedAddonsOf } from '@drover/protocol/spec'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

/**
 * Raise this when a release renders a built-in add-on differently. Existing clusters then keep their files
 * until a user applies the spec.
 */
export const ADDON_REVISION = 2

/** The versions that releases before 0.7.0 pinned, and didn't record. */
const LEGACY_VERSIONS: Readonly<Record<string, string>> = {
  metallb: '0.16.1',
  longhorn: '1.12.1',
  'cert-manager': 'v1.21.1',
  traefik: '41.3.0',
  monitoring: '88.5.3',
}

const withVersion = (version: string | undefined): Pick<ResolvedChart, 'version'> =>
  version === undefined ? {} : { version }

/** Returns the approved choices for an add-on's chart. */
export const resolvedChartOf = (
  { charts = {} }: Pick<ResolvedConfig, 'charts'>,
  addon: AddonSpec,
): ResolvedChart => {
  const recorded = Object.hasOwn(charts, addon.name) ? charts[addon.name] : undefined
  if (recorded !== undefined) return recorded
  return builtInAddonChart(addon) === undefined
    ? { ...withVersion(addon.version), revision: ADDON_REVISION }
    : { ...withVersion(addon.version ?? LEGACY_VERSIONS[addon.name]), revision: 0, isLegacy: true }
}

/** Returns the chart add-on of this name in the spec that was approved last. */
export const approvedChartAddon = ({ approved }: ResolveInput, name: string): AddonSpec | undefined =>
  managedAddonsOf(approved ?? {}).find((addon) => addon.name === name && addon.manifest === undefined)

const resolveChart = (input: ResolveInput, addon: AddonSpec): ResolvedChart => {
  const version = addon.version ?? builtInAddonChart(addon)?.version
  const current = { ...withVersion(version), revision: ADDON_REVISION }
  const changed = { ...current, forcesConflicts: true } as const
  const approved = approvedChartAddon(input, addon.name)
  if (approved === undefined || input.previous === null) return changed
  const before = resolvedChartOf(input.previous, approved)
  const isSame = isSameJson(addon, approved)
  // A new Drover release changes an unchanged add-on only when a user applies the spec.
  if (isSame && (input.followsAddresses !== true || input.unasked === true)) return before
  if (before.version !== version) return { ...changed, isUpgraded: true }
  const { isLegacy: _isLegacy, ...rest } = before
  return isSame ? { ...before, ...current } : { ...rest, ...changed }
}

/** Chooses the version of each add-on's chart, and the format of its file. */
export const resolveCharts = (input: ResolveInput): Pick<ResolvedConfig, 'charts'> => {
  const addons = managedAddonsOf(input.spec).filter(({ manifest }) => manifest === undefined)
  return addons.length === 0
    ? {}
    : { charts: Object.fromEntries(addons.map((addon) => [addon.name, resolveChart(input, addon)])) }
}
