import { EMPTY_MANIFEST, type HostId, type HostView, textDigest } from '@drover/protocol'
import { serverIdsOf } from '../cluster-state/members.ts'
import type { ApprovedConfig } from '../desired-state/addon-file.ts'
import { handedOverAddonsOf, isFileOf } from './hand-over.ts'
import { addonsWithPendingUpdate, desiredManifests } from './index.ts'

const EMPTY_DIGEST = textDigest(EMPTY_MANIFEST)

export type OwnFactsLookup = (id: HostId) => HostView['own'] | undefined

type UnrecordedManifest = {
  readonly name: string
  /** The file's name, if the stored spec lacks its add-on. */
  readonly addon: string
  readonly isEditedByHand: boolean
}

/** A server that is leaving, or has missed a restore or a move, has files from an earlier spec. */
const currentReportsOf = ({ resolved }: ApprovedConfig, factsOf: OwnFactsLookup) =>
  serverIdsOf(resolved.roles)
    .filter((id) => resolved.leaving?.includes(id) !== true)
    .flatMap((id) => factsOf(id) ?? [])
    .filter(({ claim }) => (claim?.incarnation ?? 0) >= resolved.incarnation)
    .map(({ manifests }) => manifests)

/**
 * Returns the add-on files that servers have, but that the stored spec lacks or has with other content, as
 * after a restore of the coordinator's database. k3s deletes the objects that a rewritten file no longer
 * has.
 */
export const unrecordedManifestsOf = (
  stored: ApprovedConfig,
  factsOf: OwnFactsLookup,
): readonly UnrecordedManifest[] => {
  const reports = currentReportsOf(stored, factsOf)
  const desired = new Map(desiredManifests(stored).map((file) => [file.name, file]))
  // Drover's own files differ from one release to the next, and have none of the user's objects.
  const outdated = addonsWithPendingUpdate(stored, reports)
  const isUsers = (addon: string): boolean =>
    stored.spec.addons?.some(({ name }) => name === addon) === true && !outdated.includes(addon)
  const found = reports
    .flatMap(Object.entries<(typeof reports)[number][string]>)
    .flatMap(([name, report]) => {
      const file = desired.get(name)
      const isUnrecorded =
        file === undefined
          ? report.sha256 !== EMPTY_DIGEST &&
            !handedOverAddonsOf(stored.spec).some((one) => isFileOf(one, name))
          : isUsers(file.addon) && ![report.sha256, report.chart?.rolledBack?.sha256].includes(file.sha256)
      return isUnrecorded ? [{ name, addon: file?.addon ?? name, isEditedByHand: report.changed }] : []
    })
  return [...new Map(found.map((one) => [one.name, one])).values()]
}

/** Names the add-ons that have such files. An edit by hand has findings of its own. */
export const unrecordedAddonsOf = (stored: ApprovedConfig, factsOf: OwnFactsLookup): readonly string[] => [
  ...new Set(
    unrecordedManifestsOf(stored, factsOf).flatMap(({ addon, isEditedByHand }) =>
      isEditedByHand ? [] : addon,
    ),
  ),
]
