import {
  type AddonSpec,
  canonicalJson,
  type ClusterSpec,
  createMessage,
  type Finding,
  formatMessage,
  type Json,
} from '@drover/protocol'
import {
  addonFindingsIn,
  chartNamespaceOf,
  disabledComponentsOf,
  knownAddon,
  summarizeApprovedManifest,
  managedAddonsOf,
} from '@drover/protocol/spec'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { installedChartOf } from './check-chart-changes.ts'
import { checkHandOvers, handedOverAddonsOf } from './hand-over.ts'
import { unrecordedAddonsOf } from './unrecorded-manifests.ts'
import { finding } from '../finding.ts'

/** More findings than this would only clutter a plan. */
const MAX_FINDINGS = 20

/**
 * Reports the add-on problems that a spec change introduces, such as two workloads on one host port. Those
 * that the cluster already has don't block other changes.
 */
export const checkAddonChanges = ({
  spec,
  approved,
}: Pick<ResolveInput, 'spec' | 'approved'>): readonly Finding[] => {
  const now = addonFindingsIn(spec)
  const earlier = now.length === 0 || approved === undefined ? [] : addonFindingsIn(approved)
  const before = new Set(earlier.map(({ said: message }) => formatMessage(message)))
  return now
    .filter(({ said: message }) => !before.has(formatMessage(message)))
    .toSorted((a, b) => Number(b.level === 'fatal') - Number(a.level === 'fatal'))
    .slice(0, MAX_FINDINGS)
}

/** Maps each add-on object that holds data to its add-on's name. */
const dataObjectsIn = (spec: Pick<ClusterSpec, 'addons'>): ReadonlyMap<string, string> =>
  new Map(
    managedAddonsOf(spec).flatMap(({ name, manifest }) => {
      if (name === 'longhorn') return [['its volumes', name] as const]
      const objects = manifest === undefined ? [] : summarizeApprovedManifest(manifest).dataObjects
      return objects.map((object) => [object, name] as const)
    }),
  )

const checkDataLoss = ({ approved, spec }: ResolveInput): readonly Finding[] => {
  if (approved?.addons === undefined) return []
  const stays = dataObjectsIn(spec)
  const handedOver = new Set(handedOverAddonsOf(spec).map(({ name }) => name))
  const gone = [...dataObjectsIn(approved)].filter(
    ([what, name]) => !stays.has(what) && !handedOver.has(name),
  )
  return [...new Set(gone.map(([, name]) => name))].map((name) => {
    const what = gone.flatMap(([one, of]) => (of === name ? [one] : [])).join(', ')
    return finding(
      'asks',
      createMessage(name === 'longhorn' ? 'finding.longhorn-leaves' : 'finding.addon-data', { name, what }),
    )
  })
}

/** What Helm leaves of a built-in add-on besides its namespace. */
const LEFTOVERS_BY_ADDON: Readonly<Record<string, string>> = {
  'cert-manager': ', and so do its CRDs, your Certificates and their Secrets, which are no longer renewed',
  traefik: ', and so do its CRDs and your IngressRoutes',
  monitoring: ", and so do its CRDs, their objects and the volume with Prometheus's data",
}

const checkRemovedChart = ({ spec }: ResolveInput, addon: AddonSpec): readonly Finding[] => {
  const args = { name: addon.name, namespace: chartNamespaceOf(addon) }
  if (knownAddon(addon) === undefined) return [finding('asks', createMessage('finding.chart-removed', args))]
  const isBundledTraefikBack = addon.name === 'traefik' && !disabledComponentsOf(spec).includes('traefik')
  return [
    finding(
      'note',
      createMessage('finding.addon-remains', { ...args, rest: LEFTOVERS_BY_ADDON[addon.name] ?? '' }),
    ),
    ...(isBundledTraefikBack ? [finding('asks', createMessage('finding.traefik-returns'))] : []),
  ]
}

/** The spec's diff shows nothing for an add-on that only the servers have, or have in another version. */
const checkUnrecorded = ({ spec, approved, previous, view }: ResolveInput): readonly Finding[] => {
  if (approved === undefined || previous === null) return []
  const textIn = ({ addons = [] }: ClusterSpec, file: string): string =>
    canonicalJson(addons.filter(({ name }) => file === name || file.startsWith(`${name}-`)) as Json)
  return unrecordedAddonsOf({ spec: approved, resolved: previous }, (id) => view.hosts[id]?.own)
    .filter((name) => [textIn(approved, name), '[]'].includes(textIn(spec, name)))
    .map((name) => finding('asks', createMessage('finding.addon-unrecorded.deleted', { name })))
}

const isChart = ({ manifest }: AddonSpec): boolean => manifest === undefined

/** Objects removed from a spec are deleted. Warns if that deletes data, and says what stays of a chart. */
export const checkRemovedAddons = (input: ResolveInput): readonly Finding[] => {
  const staying = new Set(
    (input.spec.addons ?? [])
      .filter((addon) => isChart(addon) || addon.managed === false)
      .map(({ name }) => name),
  )
  const removed = managedAddonsOf(input.approved ?? {}).filter(
    (addon) =>
      isChart(addon) && !staying.has(addon.name) && installedChartOf(input, addon.name) !== undefined,
  )
  return [
    ...checkHandOvers(input),
    ...checkDataLoss(input),
    ...checkUnrecorded(input),
    ...removed.flatMap((addon) => checkRemovedChart(input, addon)),
  ]
}
