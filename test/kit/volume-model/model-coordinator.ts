// Carries out the decisions of `decideVolumeWork` on model repositories, as `backups/volumes` does on real ones.
import { isRecordFile, planRepositoryCopy } from '@drover/protocol/volumes'
import { type BackupAttempts, countFailure } from '../../../packages/coordinator/src/core/backups/backoff.ts'
import { type CopyAction, heldAfterUpdate } from '../../../packages/coordinator/src/core/volumes/copies.ts'
import { spendBudgets } from '../../../packages/coordinator/src/core/volumes/disk-budget.ts'
import type { CopyContents } from '../../../packages/coordinator/src/core/volumes/fetch.ts'
import { newestFirst } from '../../../packages/coordinator/src/core/volumes/history.ts'
import type { ClaimName, HostName } from './events.ts'
import type { Catalog, ModelBackup, Store } from './model-repository.ts'
import { BrokenPromise } from './promises.ts'

export type ModelCopy = {
  contents: CopyContents | null
  returned: number | null
  synced: { revision: number; at: number } | null
  failure: BackupAttempts | undefined
  held: ReadonlySet<ModelBackup>
  files: ReadonlySet<string> | null
  /** The sync that is under way. */
  running: {
    readonly action: CopyAction
    readonly revision: number
    readonly held: ReadonlySet<ModelBackup>
  } | null
}

/** What survives a restart. A recovery keeps only `holders` and `prunedAt`, which are in the database. */
export type Disk = {
  store: Store
  /** All that it has ever deleted, and those that the coordinator still remembers. */
  deleted: string[]
  remembered: ReadonlySet<string>
  holders: Set<HostName>
  prunedAt: number
  isFetching: boolean
}

/** `copy` and `disk` count down the files that get through before the link breaks or the disk is full. */
export type Limits = { copy: number; disk: number }

const newCopy = (): ModelCopy => ({
  contents: null,
  returned: null,
  synced: null,
  failure: undefined,
  held: new Set(),
  files: null,
  running: null,
})

export class ModelCoordinator {
  readonly repository = {
    revision: 0,
    additions: 0,
    checked: null as { additions: number; at: number } | null,
    damageRevision: 0,
    needsRepair: false,
    incomplete: new Set<string>(),
    isPruning: false,
    isFetching: false,
  }
  readonly copies: Record<HostName, ModelCopy> = { 'node-1': newCopy(), 'node-2': newCopy() }
  readonly requested = new Set<ClaimName>()
  readonly failures = new Map<ClaimName, BackupAttempts & { notBefore: number }>()
  readonly spent = new Map<string, number>()
  maintenanceFailure: BackupAttempts | undefined
  backups: readonly ModelBackup[] = []
  readonly disk: Disk
  private readonly catalog: Catalog
  private readonly refused = new Set<string>()

  constructor(catalog: Catalog, disk: Disk) {
    this.catalog = catalog
    this.disk = disk
    this.repository.isFetching = disk.isFetching
    this.loadRecords()
    this.spent.set('disk', Math.max(0, ...this.backups.map(({ budget }) => budget.spentUntil.disk)))
  }

  /** All claims write to one disk. `share` is of its daily budget. */
  spend(share: number, now: number): ModelBackup['budget'] {
    const writes = [{ disk: 'disk', diskBytes: 0, bytes: share }]
    const stamp = spendBudgets(this.spent, writes, { now, dailyBytes: 1 })
    this.spent.set('disk', stamp.spentUntil.disk)
    return stamp
  }

  unfetched(): Set<string> {
    return new Set(this.backups.map(({ snapshot }) => snapshot).filter((file) => !this.disk.store.has(file)))
  }

  endFetch(): void {
    this.disk.isFetching = false
    Object.assign(this.repository, { isFetching: false, incomplete: this.unfetched() })
  }

  historyOf(claim: ClaimName): readonly ModelBackup[] {
    return this.backups.filter((backup) => backup.claim === claim)
  }

  loadRecords(): void {
    const all = [...this.disk.store].flatMap((file) => this.catalog.records.get(file) ?? [])
    if (all.every((backup) => this.backups.includes(backup))) return
    const ranked = all.toSorted((a, b) => Number(a.lineage !== undefined) - Number(b.lineage !== undefined))
    this.backups = newestFirst([...new Map(ranked.map((backup) => [backup.snapshot, backup])).values()])
    this.delete(all.filter((backup) => !this.backups.includes(backup)).map(({ file }) => file))
    this.repository.additions += 1
  }

  record(backup: Omit<ModelBackup, 'file'>): void {
    const file = this.catalog.name('records')
    this.catalog.records.set(file, { ...backup, file })
    this.disk.store.add(file)
    this.loadRecords()
  }

  delete(files: readonly string[]): void {
    this.disk.deleted.push(...files)
    this.disk.remembered = this.disk.remembered.union(new Set(files))
    for (const file of files) this.disk.store.delete(file)
    this.repository.revision += 1
  }

  forget(backups: readonly ModelBackup[]): void {
    this.delete(backups.flatMap(({ file, snapshot }) => [file, snapshot]))
    this.backups = this.backups.filter((backup) => !backups.includes(backup))
  }

  private markDamaged(): void {
    this.repository.needsRepair = true
    this.repository.revision += 1
    this.repository.damageRevision = this.repository.revision
  }

  private isIntact(): boolean {
    const { store } = this.disk
    return (
      this.catalog.indexedPacks(store).every((file) => store.has(file)) &&
      !this.catalog.restores(store, this.backups).includes(false)
    )
  }

  check(at: number): void {
    if (!this.isIntact()) return this.markDamaged()
    this.repository.checked = { additions: this.repository.additions, at }
    this.repository.incomplete = new Set()
  }

  repair(at: number): void {
    const { store } = this.disk
    if (this.refused.size > 0 || !this.isIntact())
      this.delete([...this.refused, ...this.catalog.rebuildIndex(store)])
    this.refused.clear()
    const restores = this.catalog.restores(store, this.backups)
    const incomplete = this.backups.filter((_, index) => restores[index] !== true)
    this.repository.incomplete = new Set(incomplete.map(({ snapshot }) => snapshot))
    for (const copy of Object.values(this.copies)) copy.held = new Set()
    this.repository.revision += 1
    this.repository.checked = { additions: this.repository.additions, at }
    this.repository.needsRepair = false
  }

  prune(at: number): void {
    // restic refuses to prune while data is missing.
    if (!this.isIntact()) return this.markDamaged()
    this.delete(this.catalog.prune(this.disk.store, this.backups))
    this.repository.additions += 1
    this.disk.prunedAt = at
  }

  /** Takes a file that a copy returns, unless it is junk or an index of missing packs. */
  private receive(file: string, from: Store): void {
    if (this.disk.deleted.includes(file)) throw new BrokenPromise(`${file} was deleted, and has returned`)
    if (file.endsWith('junk') && !file.startsWith('data/')) return void from.delete(file)
    if (this.catalog.indexes.get(file)?.every((pack) => this.disk.store.has(pack)) !== false) {
      this.disk.store.add(file)
      this.refused.delete(file)
      this.repository.revision += 1
      if (this.repository.incomplete.size > 0) this.repository.additions += 1
    } else if (!this.refused.has(file)) {
      this.refused.add(file)
      this.markDamaged()
    }
  }

  /** Returns false if a limit has ended it. */
  private transfer(store: Store, action: CopyAction, limits: Limits): boolean {
    const listing = {
      files: Object.fromEntries([...this.disk.store].map((file) => [file, 1])),
      deleted: [...this.disk.remembered],
    }
    const { recover, add, remove } = planRepositoryCopy(listing, new Map([...store].map((file) => [file, 1])))
    const each = (files: readonly string[], work: (file: string) => unknown, limit: keyof Limits): boolean =>
      files.every((file) => {
        if (limits[limit] <= 0 || limits.copy <= 0) return false
        limits[limit] -= 1
        work(file)
        return true
      })
    const returned = action === 'records' ? recover.filter(isRecordFile) : recover
    if (!each(returned, (file) => this.receive(file, store), 'disk')) return false
    if (action === 'remove') store.clear()
    if (action !== 'update') return true
    return (
      each(Object.keys(add), (file) => store.add(file), 'copy') &&
      each(remove, (file) => store.delete(file), 'copy')
    )
  }

  startSync(host: HostName, action: CopyAction): void {
    const copy = this.copies[host]
    if (action === 'remove') copy.held = new Set()
    const held = action === 'update' ? heldAfterUpdate(this.repository, this.backups, copy.held) : copy.held
    copy.running = { action, revision: this.repository.revision, held }
    this.disk.holders.add(host)
  }

  finishSync(host: HostName, store: Store | null, { limits, at }: { limits: Limits; at: number }): void {
    const copy = this.copies[host]
    const { running } = copy
    if (running === null) return
    copy.running = null
    if (store !== null) copy.files = store.union(this.disk.store)
    const isDone = store !== null && this.transfer(store, running.action, limits)
    if (limits.copy <= 0) limits.copy = Infinity
    this.loadRecords()
    if (!isDone) return void (copy.failure = countFailure(copy.failure, at))
    const { revision, held } = running
    copy.failure = undefined
    copy.contents ??= { hasRecords: [...store].some(isRecordFile), bytes: 0 }
    if (running.action !== 'records') copy.returned = revision
    if (running.action === 'update') Object.assign(copy, { synced: { revision, at }, held })
    if (running.action === 'remove') this.disk.holders.delete(host)
  }
}
