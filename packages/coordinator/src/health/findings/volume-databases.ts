import { createMessage, type Finding, type Message, type Time } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import type { VolumeBackup } from '../../backups/volumes/volume-state.ts'
import type { VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { finding } from '../../core/planner/finding.ts'
import { notice } from './levels.ts'
import {
  describeOtherFiles,
  dumpEntriesFor,
  filesOmittedBy,
  liveDatabaseOf,
} from '../../core/volumes/databases.ts'
import {
  consistentBackupBefore,
  INCONSISTENT_BEFORE_ALERT,
  isInconsistent,
} from '../../core/volumes/consistency.ts'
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

const describeLastConsistent = (newest: VolumeBackup, last: VolumeBackup | undefined, now: Time): string => {
  if (!isInconsistent(newest)) return ''
  return last === undefined
    ? '. It has no consistent backup'
    : `. Its last consistent backup is ${formatDuration(now - last.at)} old, and is kept`
}

/** One inconsistent backup after good ones is only a notice, because the next follows within minutes. */
export const findUnreliableBackups = ({ cluster, all, now }: Input): readonly Finding[] => {
  const unreliable = all.filter(({ state }) => state === 'unreliable')
  return [...Map.groupBy(unreliable, ({ set }) => set?.[0]).values()].flatMap((own) => {
    const { name = '', set = [name], weakness, backups = [] } = own[0] ?? {}
    const [newest] = backups
    if (!weakness || newest === undefined) return []
    const last = consistentBackupBefore(newest, backups)
    const consistent = describeLastConsistent(newest, last, now)
    const args = {
      cluster: cluster.name,
      claim: set[0] ?? name,
      claims: claimNamesOf(own),
      ...weakness,
      consistent,
    }
    const isBrief = last !== undefined && (newest.inconsistentCount ?? Infinity) < INCONSISTENT_BEFORE_ALERT
    return [finding(isBrief ? 'note' : 'asks', createMessage('finding.volume-unreliable', args))]
  })
}

export const findOmittedFiles = ({ cluster: { name: cluster }, all }: Input): readonly Finding[] =>
  all.flatMap(({ name: claim, mode, backups: [newest] }) => {
    const files = mode === 'dump' ? filesOmittedBy(newest) : null
    return files === null ? [] : [notice('finding.volume-dump-omits', { cluster, claim, files })]
  })
