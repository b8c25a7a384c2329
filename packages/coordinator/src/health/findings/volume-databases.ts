import { createMessage, type Finding, type Message } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import type { VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { finding } from '../../core/planner/finding.ts'
import { notice } from './levels.ts'
import {
  consistentBackupBefore,
  describeOtherFiles,
  dumpEntriesFor,
  explainLiveCopy,
  filesOmittedBy,
  liveDatabaseOf,
} from '../../core/volumes/databases.ts'
import { claimRuleOf, volumeSettingsOf } from '../../core/volumes/policy.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { claimNamesOf, type VolumeFindingInput as Input } from './volume-repository.ts'

const MAX_DUMP_ENTRIES = 5

const describeDatabases = ({ spec }: ClusterRow, database: string, own: readonly VolumeStatus[]): Message => {
  const args = { claims: claimNamesOf(own), database }
  const templates = own.slice(0, MAX_DUMP_ENTRIES).flatMap(({ claim }) => claim?.template ?? [])
  const dump = dumpEntriesFor(database, templates)
  if (dump === null) return createMessage('finding.volume-database', args)
  const change =
    volumeSettingsOf(spec)?.claims === undefined
      ? `set this in the spec, beside any other settings of volumeBackups: \`volumeBackups: { claims: [${dump.entries}] }\``
      : `add this to volumeBackups.claims: \`${dump.entries}\``
  return createMessage('finding.volume-database.official', { ...args, image: dump.image, change })
}

const otherFilesOf = ({ backups: [newest] }: VolumeStatus): string | null =>
  describeOtherFiles(newest?.otherFiles)

/**
 * A claim that has a mode in the spec gets no notice, because that, even `live`, was chosen on purpose. A
 * dump is never advised where it would end the backups of other files.
 */
export const findDatabases = ({ cluster, all }: Input): readonly Finding[] => {
  const { databases } = volumeSettingsOf(cluster.spec) ?? {}
  const chosen = databases?.mode === 'live' ? databases.mode : undefined
  const byDefault = all.filter(
    ({ claim, mode }) =>
      claim !== undefined &&
      mode !== null &&
      (claimRuleOf(cluster.spec, claim.template)?.mode ?? chosen) === undefined,
  )
  const notices = [...Map.groupBy(byDefault, ({ backups }) => liveDatabaseOf(backups[0]))].flatMap(
    ([database, own]) => {
      if (database === null) return []
      const alone = own.filter((one) => otherFilesOf(one) === null)
      const mixed = own
        .filter((one) => !alone.includes(one))
        .map((one) => ({ claim: one.name, database, files: otherFilesOf(one) ?? '' }))
      return [
        ...(alone.length === 0 ? [] : [describeDatabases(cluster, database, alone)]),
        ...mixed.map((args) => createMessage('finding.volume-database.other-files', args)),
      ]
    },
  )
  return notices.map((message) => finding('note', message))
}

export const findFailedPauses = ({ all, now }: Input): readonly Finding[] =>
  all.flatMap(({ name: claim, mode, backups }) => {
    const explanation = mode === 'pause' ? explainLiveCopy(backups[0]) : null
    if (explanation === null) return []
    const last = consistentBackupBefore(backups[0], backups)
    const consistent =
      last === undefined
        ? 'It has no consistent backup'
        : `Its last consistent one is ${formatDuration(now - last.at)} old, and is kept`
    return [notice('finding.volume-pause-failed', { claim, ...explanation, consistent })]
  })

export const findOmittedFiles = ({ cluster: { name: cluster }, all }: Input): readonly Finding[] =>
  all.flatMap(({ name: claim, mode, backups: [newest] }) => {
    const files = mode === 'dump' ? filesOmittedBy(newest) : null
    return files === null ? [] : [notice('finding.volume-dump-omits', { cluster, claim, files })]
  })
