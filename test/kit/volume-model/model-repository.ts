// A restic repository as a set of file names. A chunk stands for a piece of a volume's data.
import type { BackupRecord } from '../../../packages/coordinator/src/core/volumes/backup-record.ts'
import type { ClaimName } from './events.ts'

/** Beside the record, what the promises need to know: when it was really made, and from what. */
export type ModelBackup = BackupRecord & {
  readonly file: string
  readonly claim: ClaimName
  readonly chunks: readonly number[]
}

export type Store = Set<string>

/** What each file holds, wherever it is stored. */
export class Catalog {
  readonly packs = new Map<string, readonly number[]>()
  readonly indexes = new Map<string, readonly string[]>()
  readonly records = new Map<string, ModelBackup>()
  private count = 0

  name(type: string): string {
    this.count += 1
    return `${type}/${String(this.count)}`
  }

  addPack(store: Store, chunks: readonly number[]): string {
    const file = this.name('data')
    this.packs.set(file, chunks)
    store.add(file)
    return file
  }

  addIndex(store: Store, packs: readonly string[]): void {
    const file = this.name('index')
    this.indexes.set(file, packs)
    store.add(file)
  }

  indexedPacks(store: Store): readonly string[] {
    return [...new Set([...store].flatMap((file) => this.indexes.get(file) ?? []))]
  }

  chunksIn(packs: Iterable<string>): ReadonlySet<number> {
    const chunks = new Set<number>()
    for (const file of packs) for (const chunk of this.packs.get(file) ?? []) chunks.add(chunk)
    return chunks
  }

  /** Whether restic restores it from this store as it is. */
  restores(store: Store, backups: readonly ModelBackup[]): readonly boolean[] {
    const chunks = this.chunksIn(this.indexedPacks(store).filter((file) => store.has(file)))
    return backups.map((one) => store.has(one.snapshot) && one.chunks.every((chunk) => chunks.has(chunk)))
  }

  /** Replaces all indexes, and returns the old ones. */
  rebuildIndex(store: Store): readonly string[] {
    const old = [...store].filter((file) => this.indexes.has(file))
    this.addIndex(
      store,
      [...store].filter((file) => this.packs.has(file)),
    )
    return old
  }

  /** Repacks what is still used, and returns the files that `restic prune` deletes, unindexed packs included. */
  prune(store: Store, kept: readonly ModelBackup[]): readonly string[] {
    const used = new Set(kept.flatMap(({ chunks }) => chunks))
    const indexed = this.indexedPacks(store)
    const staying = indexed.filter((file) => this.packs.get(file)?.every((chunk) => used.has(chunk)))
    const covered = this.chunksIn(staying)
    const moved = [...used].filter((chunk) => !covered.has(chunk))
    const snapshots = new Set(kept.map(({ snapshot }) => snapshot))
    const before = [...store]
    this.addIndex(store, moved.length === 0 ? staying : [...staying, this.addPack(store, moved)])
    return [
      ...before.filter((file) => file.startsWith('snapshots/') && !snapshots.has(file)),
      ...before.filter((file) => file.startsWith('index/')),
      ...before.filter((file) => file.startsWith('data/') && !staying.includes(file)),
    ]
  }
}
