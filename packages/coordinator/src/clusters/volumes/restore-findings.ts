// What the plan of a restore says about each volume.
import { createMessage, type Finding, formatNameList, type Message } from '@drover/protocol'
import type { ClaimUse } from '@drover/protocol/inspections'
import type { VolumeRestore } from '@drover/protocol/volumes'
import { folderOf } from '../../backups/volumes/claim-source.ts'
import { readOtherFiles } from '../../backups/volumes/inspect-claim.ts'
import { earlierBackupOf, type VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { finding } from '../../core/planner/finding.ts'
import { findNamedVolume } from '../../core/planner/restore/claim-effects.ts'
import { isInconsistent } from '../../core/volumes/consistency.ts'
import { describeOtherFiles, liveDatabaseOf } from '../../core/volumes/databases.ts'
import type { Context } from '../../fleet/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { findBackupLimits } from '../../core/planner/restore/backup-limits.ts'
import { checkHostTies } from '../../backups/volumes/claim-uses.ts'
import { checkProvisioning } from './mounted-claims.ts'
import { type VolumeBackup, volumesOf } from '../../backups/volumes/volume-state.ts'
import { findInPlaceEffects } from './volume-request.ts'
import type { Item } from '../../backups/volumes/volume-items.ts'
import { ageWhenShown } from '../../core/planner/ages.ts'

export type Restore = VolumeRestore & {
  readonly context: Context
  readonly cluster: ClusterRow
  /** The same run creates their workloads. */
  readonly claimsGettingWorkloads?: readonly string[]
}
/** Without a backup, the claim starts empty. */
export type VolumeToRestore = VolumeStatus & { readonly backup: VolumeBackup | undefined }
type Placed = VolumeToRestore & { readonly target: HostRow; readonly item: Item }

/** Says why a backup other than the newest is the default, or that an earlier claim's may be wanted. */
const explainDefault = (cluster: string, chosen: Placed, backup: VolumeBackup): readonly Finding[] => {
  const { name: claim, lastFull, backups } = chosen
  const [newest = backup] = backups
  const earlier = earlierBackupOf(chosen)
  const naming = ({ snapshot }: VolumeBackup) => ({ cluster, claim, backup: snapshot.slice(0, 8) })
  if (earlier !== undefined && backups.indexOf(backup) < backups.indexOf(earlier))
    return [finding('asks', createMessage('finding.volume-recreated', naming(earlier)))]
  if (backup === newest) return []
  if (backup === lastFull)
    return [finding('note', createMessage('finding.volume-restore-last-full', { claim }))]
  const why = isInconsistent(newest) ? 'is inconsistent' : 'lacks a good one of another claim in its set'
  const reason = earlier === undefined ? why : 'is of the claim that was created again'
  return [finding('asks', createMessage('finding.volume-restore-older', { ...naming(newest), reason }))]
}

const describeBackup = (
  { cluster: { name: cluster }, backup: id }: Restore,
  chosen: Placed,
): readonly Finding[] => {
  const { name: claim, backup, target } = chosen
  if (backup === undefined)
    return [finding('asks', createMessage('finding.volume-starts-empty', { claim, host: target.name }))]
  const age = ageWhenShown(backup.at)
  const database = liveDatabaseOf(backup) ?? (backup.rewritten && `it rewrote ${backup.rewritten}`)
  return [
    finding(
      'note',
      createMessage('finding.volume-restore', { claim, age, backup: backup.snapshot.slice(0, 8) }),
    ),
    ...(database
      ? [finding('note', createMessage('finding.volume-restore-database', { claim, database }))]
      : []),
    ...findBackupLimits({ cluster, claim, backup, backups: chosen.backups }),
    ...(id === undefined ? explainDefault(cluster, chosen, backup) : []),
  ]
}

/** Names the selected claims that stay without their data, because nothing can be restored. */
export const findLostWithoutBackup = (
  { name: cluster }: ClusterRow,
  selected: readonly VolumeStatus[],
): readonly Finding[] =>
  selected
    .filter(({ state, backups }) => state === 'lost' && backups.length === 0)
    .map(({ name: claim }) => finding('asks', createMessage('finding.volume-stays-lost', { cluster, claim })))

/** Warns of each set of which only a part is restored in place. */
export const findSplitSets = (
  { context, cluster }: Restore,
  placed: readonly Placed[],
): readonly Finding[] => {
  const { backups } = volumesOf(context.state, cluster)
  const inPlace = placed.filter(({ item }) => item.replaces)
  return [...Map.groupBy(inPlace, ({ backup }) => backup?.set?.id).values()].flatMap((own) => {
    const { set, snapshot = '' } = own[0]?.backup ?? {}
    const names = own.map(({ name }) => name)
    const others = (set?.claims ?? []).filter(
      (name) => !names.includes(name) && backups?.get(name)?.some((one) => one.set?.id === set?.id) === true,
    )
    if (others.length === 0) return []
    const args = { cluster: cluster.name, claims: formatNameList(names), others: formatNameList(others) }
    const whole = { names: [...names, ...others].join(' '), backup: snapshot.slice(0, 8) }
    return [finding('asks', createMessage('finding.volume-restore-split', { ...args, ...whole }))]
  })
}

const describeOmitted = ({ cluster }: Restore, placed: Placed, files: string): Message => {
  const { name: claim, state, host, backups } = placed
  if (state !== 'lost' && host !== undefined)
    return createMessage('finding.volume-restore-omits', { claim, files, host: host.name })
  const earlier = backups.find(({ mode }) => mode !== 'dump')
  if (earlier === undefined) return createMessage('finding.volume-restore-omits.lost', { claim, files })
  const backup = { backup: earlier.snapshot.slice(0, 8), age: ageWhenShown(earlier.at) }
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
    ...(use?.users.length === 0 && restore.claimsGettingWorkloads?.includes(claim) !== true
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
