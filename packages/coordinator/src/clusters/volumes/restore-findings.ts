// What the plan of a restore says about each volume.
import { createMessage, type Finding, type Message } from '@drover/protocol'
import type { ClaimUse } from '@drover/protocol/inspections'
import { formatDuration } from '@drover/protocol/summary'
import type { VolumeRestore } from '@drover/protocol/volumes'
import { folderOf } from '../../backups/volumes/back-up-claim.ts'
import { readOtherFiles } from '../../backups/volumes/inspect-claim.ts'
import type { VolumeBackup } from '../../backups/volumes/volume-state.ts'
import { earlierBackupOf, type VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { finding } from '../../core/planner/finding.ts'
import { findNamedVolume } from '../../core/planner/restore/claim-effects.ts'
import { describeOtherFiles, liveDatabaseOf } from '../../core/volumes/databases.ts'
import type { Context } from '../../fleet/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { findBackupLimits } from '../../core/planner/restore/backup-limits.ts'
import { checkHostTies } from '../../backups/volumes/claim-uses.ts'
import { checkProvisioning } from './mounted-claims.ts'
import { findInPlaceEffects } from './volume-request.ts'
import type { Item } from '../../backups/volumes/volume-items.ts'

export type Restore = VolumeRestore & { readonly context: Context; readonly cluster: ClusterRow }
/** Without a backup, the claim starts empty. */
export type VolumeToRestore = VolumeStatus & { readonly backup: VolumeBackup | undefined }
type Placed = VolumeToRestore & { readonly target: HostRow; readonly item: Item }

const describeBackup = (
  { context, cluster: { name: cluster }, backup: id }: Restore,
  chosen: Placed,
): readonly Finding[] => {
  const { name: claim, backup, target } = chosen
  if (backup === undefined)
    return [finding('asks', createMessage('finding.volume-starts-empty', { claim, host: target.name }))]
  const earlier = earlierBackupOf(chosen) ?? backup
  const age = formatDuration(context.now() - backup.at)
  const database = liveDatabaseOf(backup)
  return [
    finding(
      'note',
      createMessage('finding.volume-restore', { claim, age, backup: backup.snapshot.slice(0, 8) }),
    ),
    ...(database === null
      ? []
      : [finding('note', createMessage('finding.volume-restore-database', { claim, database }))]),
    ...findBackupLimits({ cluster, claim, backup, backups: chosen.backups }, context.now()),
    ...(id === undefined && backup === chosen.lastFull
      ? [finding('note', createMessage('finding.volume-restore-last-full', { claim }))]
      : []),
    ...(id === undefined && earlier !== backup
      ? [
          finding(
            'asks',
            createMessage('finding.volume-recreated', {
              cluster,
              claim,
              backup: earlier.snapshot.slice(0, 8),
            }),
          ),
        ]
      : []),
  ]
}

const describeOmitted = ({ context, cluster }: Restore, placed: Placed, files: string): Message => {
  const { name: claim, state, host, backups } = placed
  if (state !== 'lost' && host !== undefined)
    return createMessage('finding.volume-restore-omits', { claim, files, host: host.name })
  const earlier = backups.find(({ mode }) => mode !== 'dump')
  if (earlier === undefined) return createMessage('finding.volume-restore-omits.lost', { claim, files })
  const backup = { backup: earlier.snapshot.slice(0, 8), age: formatDuration(context.now() - earlier.at) }
  return createMessage('finding.volume-restore-omits.earlier', {
    cluster: cluster.name,
    claim,
    files,
    ...backup,
  })
}

/** The volume itself knows best which files a dump lacks. Once it is lost, its newest record does. */
const checkDump = async (
  restore: Restore,
  placed: Placed,
  use: ClaimUse | undefined,
): Promise<readonly Finding[]> => {
  const { context, cluster } = restore
  const { name: claim, host, backups } = placed
  const current =
    host && placed.claim && (await readOtherFiles(context, host, folderOf(restore, placed.claim)))
  const files = describeOtherFiles(current ?? backups.find(({ otherFiles }) => otherFiles)?.otherFiles)
  return [
    files === null
      ? finding('note', createMessage('finding.volume-restore-dump', { claim }))
      : finding('asks', describeOmitted(restore, placed, files)),
    ...(use?.users.length === 0
      ? [finding('asks', createMessage('finding.volume-load-no-pod', { cluster: cluster.name, claim }))]
      : []),
  ]
}

const isAtHome = ({ target, host, backup, item }: Placed): boolean =>
  item.mount !== undefined || target.id === (host?.id ?? backup?.host)

export const checkRestore = async (
  restore: Restore,
  placed: Placed,
  use: ClaimUse | undefined,
): Promise<readonly Finding[]> => {
  const { context, cluster } = restore
  const { name, claim, backup, target, item } = placed
  const refusals = checkProvisioning(cluster.name, placed, use)
  if (!item.replaces || refusals.length > 0) return [...describeBackup(restore, placed), ...refusals]
  const ties = isAtHome(placed) ? [] : await checkHostTies(context, use, target)
  return [
    ...describeBackup(restore, placed),
    ...(item.load === null ? [] : await checkDump(restore, placed, use)),
    ...findInPlaceEffects(cluster.name, placed, use),
    ...(claim === undefined && item.mount === undefined
      ? findNamedVolume(name, backup?.manifest?.volumeNameManager ?? null, item.volume)
      : []),
    // The data is worth having back even if a pod then has to wait for its device.
    ...ties.map((tie) => (tie.level === 'fatal' ? { ...tie, level: 'asks' as const } : tie)),
  ]
}
