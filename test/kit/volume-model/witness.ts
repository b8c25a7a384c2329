// Records what really happens to a model site, and checks the promises against it.
import { defaultBackupsOf } from '../../../packages/coordinator/src/core/volumes/default-backups.ts'
import { backupBeforeLoss } from '../../../packages/coordinator/src/core/volumes/shrinking.ts'
import { type ClaimName, type Counts, DAY_MS, type HostName } from './events.ts'
import type { ModelCoordinator } from './model-coordinator.ts'
import type { Catalog, ModelBackup, Store } from './model-repository.ts'
import {
  backupsBeforeLoss,
  BrokenPromise,
  checkExtraBackup,
  type MadeBackup,
  promisedBackupsOf,
  type RealTime,
  type SpecHistory,
} from './promises.ts'

type NewBackup = Pick<
  MadeBackup,
  'snapshot' | 'claim' | 'volume' | 'bytes' | 'set' | 'isRequested' | 'isExtra' | 'cost'
>

export class Witness {
  realNow = 1000 * DAY_MS
  jumps = 0
  /** The coordinator's disk may have lost a file that no check has missed yet. */
  hasUnseenLoss = false
  private losses = 0
  /** Newest first. */
  private readonly made: Record<ClaimName, MadeBackup[]> = { data: [], logs: [] }
  private readonly specs: SpecHistory
  private readonly catalog: Catalog
  private readonly stores: Record<HostName, Store>

  constructor(catalog: Catalog, stores: Record<HostName, Store>, counts: Counts) {
    this.catalog = catalog
    this.stores = stores
    this.specs = { counts, keep: counts.keep, lowered: null }
  }

  private get now(): RealTime {
    return { realAt: this.realNow, jumps: this.jumps }
  }

  private get allMade(): readonly MadeBackup[] {
    return [...this.made.data, ...this.made.logs]
  }

  /** Returns the snapshots whose record and data are all on some disk. */
  private existing({ disk }: ModelCoordinator): ReadonlySet<string> {
    const files = new Set([...disk.store, ...this.stores['node-1'], ...this.stores['node-2']])
    // The copies will follow the coordinator's deletions.
    for (const file of disk.deleted) files.delete(file)
    const chunks = this.catalog.chunksIn(files)
    const backups = [...files].flatMap((file) => this.catalog.records.get(file) ?? [])
    const complete = backups.filter(
      (one) => files.has(one.snapshot) && one.chunks.every((chunk) => chunks.has(chunk)),
    )
    return new Set(complete.map(({ snapshot }) => snapshot))
  }

  realTimeOf({ claim, snapshot }: ModelBackup): number {
    return this.made[claim].find((one) => one.snapshot === snapshot).realAt
  }

  seeBackup(coordinator: ModelCoordinator, backup: NewBackup): void {
    // It can refer to data that a lost disk has taken, which only the next check finds.
    const isDestroyed = this.hasUnseenLoss && !this.existing(coordinator).has(backup.snapshot)
    const state = { losses: this.losses, isAccepted: false, isDestroyed, isExpired: false }
    this.made[backup.claim].unshift({ ...backup, ...this.now, ...state })
    this.checkShrinking(coordinator, backup.claim)
    checkExtraBackup(this.made[backup.claim])
  }

  seeAcceptance(snapshot: string): void {
    for (const one of this.allMade) one.isAccepted ||= one.snapshot === snapshot
  }

  seeLoss(coordinator: ModelCoordinator): void {
    this.hasUnseenLoss = true
    this.losses += 1
    const existing = this.existing(coordinator)
    for (const one of this.allMade) one.isDestroyed ||= !existing.has(one.snapshot)
  }

  seeApproval({ backups }: ModelCoordinator, counts: Counts | null): void {
    const { specs } = this
    const before = specs.counts
    const isLower =
      before === null || counts === null || counts.keep < before.keep || counts.keepDaily < before.keepDaily
    if (isLower)
      specs.lowered = { backups: new Set(backups.map(({ snapshot }) => snapshot)), appliedAt: null }
    specs.counts = counts
    specs.keep = Math.max(specs.keep, counts?.keep ?? 0)
  }

  seeFinishedRun(): void {
    const { specs } = this
    specs.keep = specs.counts?.keep ?? 0
    if (specs.lowered !== null) specs.lowered.appliedAt ??= this.now
  }

  /** A volume that has lost half of its data within days alerts, and a restore gives more than twice as much. */
  private checkShrinking(coordinator: ModelCoordinator, claim: ClaimName): void {
    const made = this.made[claim]
    if (backupsBeforeLoss(made).length === 0) return
    const restored = backupBeforeLoss(coordinator.historyOf(claim), new Set())
    if ((restored?.bytes ?? 0) <= made[0].bytes)
      throw new BrokenPromise(`${claim} has lost most of its data, and nothing says so`)
  }

  private checkListed({ repository, backups }: ModelCoordinator, existing: ReadonlySet<string>): void {
    const isChecked = repository.checked?.additions === repository.additions && !this.hasUnseenLoss
    for (const { snapshot } of backups) {
      if (repository.incomplete.has(snapshot) || existing.has(snapshot)) continue
      if (isChecked || !this.allMade.some((one) => one.snapshot === snapshot && one.isDestroyed))
        throw new BrokenPromise(`${snapshot} is listed, but complete nowhere`)
    }
  }

  /** Unless a disk has lost files, a set is deleted as a whole, and a restore takes a whole one. */
  private checkSets(coordinator: ModelCoordinator): void {
    if (this.losses > 0) return
    for (const [id, own] of Map.groupBy(coordinator.backups, ({ set }) => set?.id))
      if (id !== undefined && own.length < 2) throw new BrokenPromise(`only ${own[0].claim} is left of ${id}`)
    const chosen = defaultBackupsOf(
      Map.groupBy(coordinator.backups, ({ claim }) => claim),
      new Set(),
    )
    if (chosen.get('data')?.set?.id !== chosen.get('logs')?.set?.id)
      throw new BrokenPromise('a restore mixes two sets')
  }

  checkPromises(coordinator: ModelCoordinator): void {
    const existing = this.existing(coordinator)
    this.checkListed(coordinator, existing)
    this.checkSets(coordinator)
    for (const made of Object.values(this.made)) {
      const gone = made.filter((one) => !one.isDestroyed && !one.isExpired && !existing.has(one.snapshot))
      if (gone.length === 0) continue
      for (const [backup, promise] of promisedBackupsOf(made, this.specs, this.now))
        if (gone.includes(backup))
          throw new BrokenPromise(`${backup.snapshot} of ${backup.claim} is gone, although ${promise}`)
      for (const one of gone) one.isExpired = true
    }
  }
}
