import { type ClusterSpec, K3S_LAYOUT } from '@drover/protocol'
import type { RetentionPolicy } from '@drover/protocol/backups'
import { k3sOptionsFor } from '@drover/protocol/spec'
import type { ClaimTemplate } from '@drover/protocol/volumes'
import { DEFAULT_BACKUPS_KEPT } from './choose-backups.ts'

type Settings = Exclude<ClusterSpec['volumeBackups'], false | undefined>
export type ClaimRule = NonNullable<Settings['claims']>[number]
type Selector = NonNullable<Settings['include']>[number]

/** Returns null unless the spec turns volume backups on. */
export const volumeSettingsOf = ({
  volumeBackups = false,
}: Pick<ClusterSpec, 'volumeBackups'>): Settings | null => (volumeBackups === false ? null : volumeBackups)

/** The schedule and the retention are the snapshots', except for the fields that `volumeBackups` has. */
export const volumePolicyOf = (
  spec: Pick<ClusterSpec, 'snapshots' | 'volumeBackups'>,
): { readonly schedule: string; readonly timeZone: string; readonly retention: RetentionPolicy } => {
  const fields = { ...(spec.snapshots === false ? {} : spec.snapshots), ...volumeSettingsOf(spec) }
  const { schedule = '0 */6 * * *', timeZone = 'UTC', keep: last = DEFAULT_BACKUPS_KEPT } = fields
  const { keepHourly: hourly, keepDaily: daily, keepWeekly: weekly, keepMonthly: monthly } = fields
  return { schedule, timeZone, retention: { last, hourly, daily, weekly, monthly } }
}

const selects =
  (claim: ClaimTemplate) =>
  ({ namespace = claim.namespace, name = claim.name, labels = {} }: Selector): boolean =>
    namespace === claim.namespace &&
    name === claim.name &&
    Object.entries(labels).every(([key, value]) => claim.labels[key] === value)

/** Returns why the spec leaves a claim out, or null if it is backed up. */
export const exclusionOf = (
  spec: Pick<ClusterSpec, 'volumeBackups'>,
  claim: ClaimTemplate,
): string | null => {
  const settings = volumeSettingsOf(spec)
  if (settings === null) return "the spec doesn't have volumeBackups: true"
  if (settings.exclude?.some(selects(claim)) === true) return 'volumeBackups.exclude selects it'
  return settings.include?.some(selects(claim)) === false ? "volumeBackups.include doesn't select it" : null
}

export const claimRuleOf = (
  spec: Pick<ClusterSpec, 'volumeBackups'>,
  claim: ClaimTemplate,
): ClaimRule | undefined => volumeSettingsOf(spec)?.claims?.find(selects(claim))

/** The folder in which k3s creates local-path volumes. */
export const storageFolderOf = (spec: ClusterSpec): string => {
  const options = k3sOptionsFor(spec, 'server')
  const [folder, data = K3S_LAYOUT.data] = [options['default-local-storage-path'], options['data-dir']]
  return String(folder ?? `${String(data)}/storage`).replace(/\/+$/, '')
}
