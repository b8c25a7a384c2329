import { type ClusterSpec, K3S_LAYOUT } from '@drover/protocol'
import type { RetentionPolicy } from '@drover/protocol/backups'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { type Claim, type ClaimTemplate, LOAD_LABEL } from '@drover/protocol/volumes'
import { snapshotSettingsOf } from '../backups/snapshot-policy.ts'

type Settings = Exclude<ClusterSpec['volumeBackups'], false>
export type ClaimRule = NonNullable<Settings['claims']>[number]
type Selector = NonNullable<Settings['include']>[number]

/** Returns null if the spec turns volume backups off. */
export const volumeSettingsOf = ({ volumeBackups }: Pick<ClusterSpec, 'volumeBackups'>): Settings | null =>
  volumeBackups === false ? null : volumeBackups

/** The schedule and the retention are the snapshots', except for the fields that `volumeBackups` has. */
export const volumePolicyOf = (
  spec: Pick<ClusterSpec, 'snapshots' | 'volumeBackups'>,
): { readonly schedule: string; readonly timeZone: string; readonly retention: RetentionPolicy } => {
  const inherited = snapshotSettingsOf(spec)
  const fields = { ...inherited, ...volumeSettingsOf(spec) }
  const { schedule = inherited.schedule, timeZone = inherited.timeZone, keep: last = inherited.keep } = fields
  const { keepHourly: hourly, keepDaily: daily, keepWeekly: weekly, keepMonthly: monthly } = fields
  return { schedule, timeZone, retention: { last, hourly, daily, weekly, monthly } }
}

const selects =
  (claim: ClaimTemplate) =>
  ({ namespace = claim.namespace, name = claim.name, labels = {} }: Selector): boolean =>
    namespace === claim.namespace &&
    name === claim.name &&
    Object.entries(labels).every(([key, value]) => claim.labels[key] === value)

/** A deleted claim has only its template. */
type KnownClaim = Pick<Claim, 'template'> & Partial<Pick<Claim, 'volume'>>

const storageExclusionOf = ({ csi, shared }: Settings, { template, volume }: KnownClaim): string | null => {
  if (volume?.mount === undefined) return null
  if (!volume.mount.isShared) return csi ? null : 'it is a CSI volume, and volumeBackups.csi is false'
  return shared?.some(selects(template)) === false
    ? "it is an NFS or ReadWriteMany volume, and volumeBackups.shared doesn't select it"
    : null
}

/** Returns why the spec leaves a claim out, or null if it should be backed up. */
export const exclusionOf = (spec: Pick<ClusterSpec, 'volumeBackups'>, claim: KnownClaim): string | null => {
  const settings = volumeSettingsOf(spec)
  const { template } = claim
  if (settings === null) return 'the spec has volumeBackups: false'
  if (LOAD_LABEL in template.labels) return "a restore has created it to load another claim's dump"
  if (settings.exclude?.some(selects(template)) === true) return 'volumeBackups.exclude selects it'
  if (settings.include?.some(selects(template)) === false) return "volumeBackups.include doesn't select it"
  return storageExclusionOf(settings, claim)
}

/** A shared volume may be huge, so unless the spec lists it, it is backed up only once it is known to fit. */
export const needsKnownSize = (spec: Pick<ClusterSpec, 'volumeBackups'>, claim: Claim | undefined): boolean =>
  claim?.volume?.mount?.isShared === true && volumeSettingsOf(spec)?.shared === undefined

export const claimRuleOf = (
  spec: Pick<ClusterSpec, 'volumeBackups'>,
  claim: ClaimTemplate,
): ClaimRule | undefined => volumeSettingsOf(spec)?.claims?.find(selects(claim))

const withoutFinalSlash = (path: string): string => path.replace(/\/+$/, '')

const defaultStorageOf = (spec: ClusterSpec): string =>
  `${withoutFinalSlash(String(k3sOptionsFor(spec, 'server')['data-dir'] ?? K3S_LAYOUT.data))}/storage`

/** The folder in which k3s creates local-path volumes. */
export const storageFolderOf = (spec: ClusterSpec): string =>
  withoutFinalSlash(
    String(k3sOptionsFor(spec, 'server')['default-local-storage-path'] ?? defaultStorageOf(spec)),
  )

/** The folders that an admin has approved in the spec. */
export const approvedFoldersOf = (spec: Pick<ClusterSpec, 'volumeBackups'>): readonly string[] =>
  (volumeSettingsOf(spec)?.folders ?? []).map(withoutFinalSlash)

/**
 * Returns the folder that a volume must stay within during its backup, or null if its path isn't allowed.
 * Whoever can create a PersistentVolume chooses that path. k3s's default folder stays allowed when the spec
 * names another, because k3s doesn't move volumes.
 */
export const parentFolderOf = (spec: ClusterSpec, volumePath: string): string | null => {
  const path = withoutFinalSlash(volumePath.replaceAll(/\/+/g, '/'))
  if (path.split('/').includes('..')) return null
  const approved = approvedFoldersOf(spec)
  const parent = [storageFolderOf(spec), defaultStorageOf(spec), ...approved].find((folder) =>
    path.startsWith(`${folder}/`),
  )
  return parent ?? (approved.includes(path) ? path.slice(0, path.lastIndexOf('/')) || '/' : null)
}

/** Returns why a claim's volume can't be backed up with this spec, or null if it can or doesn't exist yet. */
export const whyNotCovered = (spec: ClusterSpec, { template, volume }: Claim): string | null => {
  if (volume === null) return null
  const mode = claimRuleOf(spec, template)?.mode
  if (volume.mount !== undefined)
    return mode === 'stop' ? 'the mode stop would unmount it: use pause or dump' : null
  if (volume.local === null)
    return `it isn't a local-path volume, or another folder on one host (class: ${template.storageClass || 'none'})`
  const { path } = volume.local
  return mode === 'dump' || parentFolderOf(spec, path) !== null
    ? null
    : `its folder ${path} isn't below one in volumeBackups.folders`
}

/**
 * Returns the counts for a claim's backups, or null if the spec doesn't back it up, so that none of them
 * expires. `backedUp` is the claim as its newest backup has it, which stands in for a deleted claim.
 */
export const claimRetentionOf = (
  spec: ClusterSpec,
  claim: Claim | undefined,
  backedUp: ClaimTemplate | undefined,
): RetentionPolicy | null => {
  const template = claim?.template ?? backedUp
  const isSelected = template !== undefined && exclusionOf(spec, { ...claim, template }) === null
  const isCovered = claim === undefined || whyNotCovered(spec, claim) === null
  return isSelected && isCovered ? volumePolicyOf(spec).retention : null
}
