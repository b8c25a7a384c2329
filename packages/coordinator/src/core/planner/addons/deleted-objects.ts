// Decides which objects of the add-ons' manifests a new spec deletes.
import { type AddonSpec, type ClusterSpec, k3sAddonName } from '@drover/protocol'
import type { ManifestObject } from '@drover/protocol/inspections'
import { chartNameOf, managedAddonsOf, summarizeApprovedManifest } from '@drover/protocol/spec'
import { serverIdsOf } from '../cluster-state/members.ts'
import type { ApprovedConfig } from '../desired-state/addon-file.ts'
import { handedOverAddonsOf, isFileOf } from './hand-over.ts'
import { desiredManifests } from './index.ts'
import { hasCharts } from './keep-claims.ts'
import { type OwnFactsLookup, unrecordedManifestsOf } from './unrecorded-manifests.ts'

type SpecChange = { readonly approved: ClusterSpec; readonly spec: ClusterSpec }

type ObjectRef = Omit<ManifestObject, 'file'>

const objectsOf = ({ name, manifest }: AddonSpec): readonly ObjectRef[] =>
  manifest === undefined
    ? [{ kind: 'HelmChart', namespace: 'kube-system', name: k3sAddonName(name) }]
    : summarizeApprovedManifest(manifest).objects

/** Helm deletes the objects of a release that gets another chart. */
const isOtherChart = ({ approved }: SpecChange, addon: AddonSpec): boolean => {
  const before = managedAddonsOf(approved).find(({ name }) => name === addon.name)
  const from = before && chartNameOf(before)
  const to = chartNameOf(addon)
  return from !== undefined && to !== undefined && from !== to
}

/** An object that moves to another add-on is deleted too, because k3s may read its old file first. */
export const deletesObject = (
  change: SpecChange,
  { file, kind, namespace, name }: ManifestObject,
): boolean => {
  // A manifest puts an object without a namespace into `default`.
  const isSame = (one: ObjectRef): boolean =>
    one.kind === kind && one.name === name && ['', one.namespace].includes(namespace)
  const keeps = (addon: AddonSpec): boolean => objectsOf(addon).some(isSame) && !isOtherChart(change, addon)
  return (
    !handedOverAddonsOf(change.spec).some((addon) => isFileOf(addon, file)) &&
    !managedAddonsOf(change.spec).some((addon) => isFileOf(addon, file) && keeps(addon))
  )
}

/** Returns the servers' manifests that may lose an object, also those that the stored spec doesn't know. */
export const shrinkingManifestsOf = (
  before: ApprovedConfig,
  after: ApprovedConfig,
  factsOf: OwnFactsLookup,
): readonly string[] => {
  const change = { approved: before.spec, spec: after.spec }
  const shrinking = managedAddonsOf(before.spec)
    .filter((addon) => objectsOf(addon).some((one) => deletesObject(change, { ...one, file: addon.name })))
    .map(({ name }) => name)
  const recorded = desiredManifests(before).filter(({ addon }) => shrinking.includes(addon))
  const unrecorded = unrecordedManifestsOf(before, factsOf).filter(
    ({ name, isEditedByHand }) =>
      !isEditedByHand && !handedOverAddonsOf(after.spec).some((addon) => isFileOf(addon, name)),
  )
  return [...new Set([...recorded, ...unrecorded].map(({ name }) => name))]
}

/** Returns the manifests whose charts Helm would upgrade, which may stop rendering an object. */
export const changingChartsOf = (
  before: ApprovedConfig,
  after: ApprovedConfig,
  factsOf: OwnFactsLookup,
): readonly string[] => {
  const earlier = [
    ...desiredManifests(before),
    ...serverIdsOf(before.resolved.roles).flatMap((id) =>
      Object.entries(factsOf(id)?.manifests ?? {}).map(([name, { sha256 }]) => ({ name, sha256 })),
    ),
  ]
  return desiredManifests(after)
    .filter((file) => earlier.some(({ name, sha256 }) => name === file.name && sha256 !== file.sha256))
    .filter(hasCharts)
    .map(({ name }) => name)
}
