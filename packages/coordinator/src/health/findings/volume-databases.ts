import { createMessage, type Finding, type Message } from '@drover/protocol'
import type { VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { finding } from '../../core/planner/finding.ts'
import {
  describeOtherFiles,
  dumpEntriesFor,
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
 * A claim that has a rule in the spec gets no notice, because its mode, even `live`, was chosen on purpose. A
 * dump is never advised where it would end the backups of other files.
 */
export const findDatabases = ({ cluster, all }: Input): readonly Finding[] => {
  const byDefault = all.filter(
    ({ claim, mode }) =>
      claim !== undefined && mode !== null && claimRuleOf(cluster.spec, claim.template) === undefined,
  )
  return [...Map.groupBy(byDefault, ({ backups }) => liveDatabaseOf(backups[0]))].flatMap(
    ([database, own]) => {
      if (database === null) return []
      const alone = own.filter((one) => otherFilesOf(one) === null)
      const mixed = own
        .filter((one) => !alone.includes(one))
        .map((one) => ({ claim: one.name, database, files: otherFilesOf(one) ?? '' }))
      return [
        ...(alone.length === 0 ? [] : [describeDatabases(cluster, database, alone)]),
        ...mixed.map((args) => createMessage('finding.volume-database.other-files', args)),
      ].map((message) => finding('note', message))
    },
  )
}

export const findOmittedFiles = ({ cluster: { name: cluster }, all }: Input): readonly Finding[] =>
  all.flatMap(({ name: claim, mode, backups: [newest] }) => {
    const files = mode === 'dump' ? filesOmittedBy(newest) : null
    return files === null
      ? []
      : [finding('note', createMessage('finding.volume-dump-omits', { cluster, claim, files }))]
  })
