// Says what the loss of some machines would cost: for the cluster's objects and for each volume, the newest
// copy that would survive. Everything that makes such a statement calls `costOfLoss`.
import { quorumOf, type Time } from '@drover/protocol'
import type { DataLoss, VolumeLoss } from '@drover/protocol/backups'
import type { BackupRecord } from '../volumes/backup-record.ts'
import { liveDatabaseOf } from '../volumes/databases.ts'
import { defaultBackupOf } from '../volumes/default-backups.ts'

/** Stands for the coordinator's machine, including any host on it. Other machines go by their host's id. */
export const COORDINATOR_MACHINE = 'coordinator'
/** Stands for the storage of a volume that isn't a folder on one host. Only the loss of the site includes it. */
export const OTHER_STORAGE = 'other-storage'

/** A copy of a backup, or a snapshot on a server. `machine` is null for a copy in an off-site target. */
export type StoredData = {
  readonly machine: string | null
  readonly at: Time
  /** False if only the coordinator's own key opens it. */
  readonly opensWithoutCoordinator: boolean
}

export type VolumeData = {
  readonly name: string
  /** Null if its data is lost already, and only backups are left. */
  readonly machine: string | null
  /** The claim's backups, newest first. */
  readonly history: readonly BackupRecord[]
  /** Null if the backups of an earlier claim with this name count too, because it was restored from one. */
  readonly claimUid: string | null
}

type VolumeRepository = {
  /** Only the coordinator's backups from then on have the repository's keys. */
  readonly createdAt: Time
  /** The snapshots that lack data. */
  readonly incomplete: ReadonlySet<string>
  /** The copies besides the coordinator's own, with the backups that each is known to have. */
  readonly copies: readonly { readonly machine: string | null; readonly held: ReadonlySet<BackupRecord> }[]
}

export type LossInput = {
  readonly now: Time
  /** The machines that hold the objects. A majority of them must keep running. */
  readonly servers: readonly { readonly machine: string; readonly isUp: boolean }[]
  readonly stored: readonly StoredData[]
  readonly coordinatorBackups: readonly StoredData[]
  readonly volumes: readonly VolumeData[]
  readonly repository: VolumeRepository
}

/** The fields of `DataLoss` give the worst among the objects and the volumes. The worst volume comes first. */
export type Loss = DataLoss & { readonly objects: DataLoss; readonly volumes: VolumeLoss[] }

type IsLost = (machine: string) => boolean

const NO_DATA_LOSS: DataLoss = { loses: 'nothing', restoresTo: null, byHand: false, lacksKey: false }

const survives =
  (isLost: IsLost) =>
  ({ machine }: Pick<StoredData, 'machine'>): boolean =>
    machine === null || !isLost(machine)

/** Whether the coordinator survives, or can be recovered from a backup that is at least this new. */
const hasCoordinator = ({ coordinatorBackups }: LossInput, isLost: IsLost, since = -Infinity): boolean =>
  !isLost(COORDINATOR_MACHINE) ||
  coordinatorBackups.filter(survives(isLost)).some((copy) => copy.opensWithoutCoordinator && copy.at >= since)

const newestOf = (all: readonly StoredData[]): Time =>
  all.reduce((newest, { at }) => Math.max(newest, at), -Infinity)

const objectLossOf = (input: LossInput, isLost: IsLost): DataLoss => {
  const { servers, stored } = input
  const running = servers.filter(({ machine, isUp }) => isUp && !isLost(machine))
  if (running.length >= quorumOf(servers.length)) return NO_DATA_LOSS
  const byHand = !hasCoordinator(input, isLost)
  const surviving = stored.filter(survives(isLost))
  const usable = surviving.filter((copy) => !byHand || copy.opensWithoutCoordinator)
  const lacksKey = newestOf(surviving) > newestOf(usable)
  return usable.length === 0
    ? { ...NO_DATA_LOSS, loses: 'everything', lacksKey }
    : { loses: 'changes', restoresTo: newestOf(usable), byHand, lacksKey }
}

/** Returns the backup that a restore takes from those that `isHeld`, unless that isn't the claim's data. */
const restoredBackupOf = (
  { now, repository: { incomplete } }: LossInput,
  { history, claimUid }: VolumeData,
  isHeld: (backup: BackupRecord) => boolean,
): BackupRecord | undefined => {
  const held = history.filter(isHeld)
  const newest = held.find(({ snapshot }) => !incomplete.has(snapshot))
  if (newest === undefined || newest.claimUid !== (claimUid ?? newest.claimUid)) return undefined
  const restored = defaultBackupOf(held, incomplete) ?? newest
  // A backup that is dated in the future has an unknown age.
  return restored.at > now ? undefined : restored
}

const volumeLossesOf = (input: LossInput, isLost: IsLost): VolumeLoss[] => {
  const { copies, createdAt } = input.repository
  const usable = hasCoordinator(input, isLost, createdAt) ? copies.filter(survives(isLost)) : []
  const isHeld = (backup: BackupRecord): boolean =>
    !isLost(COORDINATOR_MACHINE) || usable.some(({ held }) => held.has(backup))
  return input.volumes
    .filter(({ machine }) => machine === null || isLost(machine))
    .flatMap((volume) => {
      const current = restoredBackupOf(input, volume, () => true)
      const surviving = restoredBackupOf(input, volume, isHeld)
      if (volume.machine === null && surviving === current) return []
      const times = { backupAt: current?.at ?? null, restoresTo: surviving?.at ?? null }
      return [{ name: volume.name, ...times, liveDatabase: liveDatabaseOf(surviving) }]
    })
    .toSorted((a, b) => (a.restoresTo ?? 0) - (b.restoresTo ?? 0))
}

const survivingTimeOf = ({ loses, restoresTo }: DataLoss): number =>
  restoresTo ?? (loses === 'nothing' ? Infinity : -Infinity)

export const costOfLoss = (input: LossInput, isLost: IsLost): Loss => {
  const objects = objectLossOf(input, isLost)
  const volumes = volumeLossesOf(input, isLost)
  const [worst] = volumes
  if (worst === undefined || survivingTimeOf(objects) <= (worst.restoresTo ?? -Infinity))
    return { ...objects, objects, volumes }
  const { restoresTo } = worst
  return { ...objects, loses: restoresTo === null ? 'everything' : 'changes', restoresTo, objects, volumes }
}

const isWorse = (a: Loss, b: Loss): boolean => {
  if (survivingTimeOf(a) !== survivingTimeOf(b)) return survivingTimeOf(a) < survivingTimeOf(b)
  if (survivingTimeOf(a.objects) !== survivingTimeOf(b.objects))
    return survivingTimeOf(a.objects) < survivingTimeOf(b.objects)
  return a.byHand === b.byHand ? a.volumes.length > b.volumes.length : a.byHand
}

/**
 * Returns the machine whose failure would lose the most data. `machine` is null if no single failure loses
 * any data. In a tie, a server is chosen.
 */
export const worstMachineLoss = (
  input: LossInput,
): { readonly machine: string | null; readonly loss: Loss } => {
  const machines = new Set([
    ...input.servers.map(({ machine }) => machine),
    COORDINATOR_MACHINE,
    ...[...input.stored, ...input.volumes].flatMap(({ machine }) => machine ?? []),
  ])
  machines.delete(OTHER_STORAGE)
  return [...machines]
    .map((machine) => ({ machine, loss: costOfLoss(input, (one) => one === machine) }))
    .reduce<ReturnType<typeof worstMachineLoss>>(
      (worst, one) => (isWorse(one.loss, worst.loss) ? one : worst),
      { machine: null, loss: { ...NO_DATA_LOSS, objects: NO_DATA_LOSS, volumes: [] } },
    )
}

/** Returns what the loss of every machine costs. Only targets survive it. */
export const siteLoss = (input: LossInput): Loss => costOfLoss(input, () => true)
