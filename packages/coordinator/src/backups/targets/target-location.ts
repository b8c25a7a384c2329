import { type BackupTarget, type SignedManifest, targetKindOf } from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { type BackupLocation, targetLocationKey } from '../../fleet/state/backup-location.ts'
import type { OwnBackups } from './own-backups.ts'
import { isDamage } from '../archives/archive-files.ts'

/** Keeps one target's entry in `state.backupLocations` current. */
export type TargetLocationWriter = {
  readonly current: () => BackupLocation
  /** Whether this writer still owns the entry. False once the target has been removed or changed. */
  readonly isPublished: () => boolean
  readonly refresh: (signal: AbortSignal) => Promise<void>
  readonly add: (copy: SignedManifest) => void
  readonly setOnCoordinatorMachine: (isOnCoordinatorMachine: boolean) => void
  readonly setError: (error: string | null) => void
}

/**
 * How long to wait before trying again to delete a copy under object lock. Each attempt costs several
 * requests, and a lock lasts for days.
 */
const LOCK_RETRY_MS = 86_400_000

const withChanges = (
  listed: Iterable<SignedManifest>,
  changes: ReadonlyMap<string, SignedManifest | null>,
): BackupLocation['copies'] => {
  const copies = new Map([...listed].map(({ manifest, text }) => [manifest.id, { manifest, text }]))
  for (const [id, copy] of changes)
    if (copy === null) copies.delete(id)
    else copies.set(id, copy)
  return copies
}

export const publishTargetLocation = (
  { state: { backupLocations }, now }: Pick<Context, 'state' | 'now'>,
  { name, url, retention, clusters, bandwidth }: BackupTarget,
  backups: OwnBackups,
): TargetLocationWriter => {
  const key = targetLocationKey(name)
  /** The changes since a listing began, which it may have missed. Null stands for a copy that is gone. */
  const recent = new Map<string, SignedManifest | null>()
  const isPublished = (): boolean => backupLocations.get(key) === location
  const update = (
    change: Partial<
      Pick<BackupLocation, 'copies' | 'checkedAt' | 'error' | 'unreadable' | 'isOnCoordinatorMachine'>
    >,
  ): void => {
    if (!isPublished()) return
    location = { ...location, ...change }
    backupLocations.set(key, location)
  }
  const record = (id: string, copy: SignedManifest | null): void => {
    recent.set(id, copy)
    update({ copies: withChanges(location.copies.values(), recent) })
  }
  const lockedAt = new Map<string, number>()
  // One listing at a time, because each clears the recent changes.
  let listing: Promise<unknown> = Promise.resolve()
  const refresh = (signal: AbortSignal): Promise<void> => {
    const next = listing.then(async () => {
      recent.clear()
      const copies = withChanges(await backups.list(signal), recent)
      const unreadable = backups.unreadable().map(({ path, reason }) => `${path}: ${reason}`)
      update({ copies, unreadable, checkedAt: now() })
      for (const id of lockedAt.keys()) if (!location.copies.has(id)) lockedAt.delete(id)
    })
    listing = next.catch(() => undefined)
    return next
  }
  const known = backupLocations.get(key)
  let location: BackupLocation = {
    kind: targetKindOf(url),
    name,
    retention,
    clusters,
    bandwidth,
    copies: known?.copies ?? new Map<string, SignedManifest>(),
    checkedAt: known?.checkedAt ?? null,
    isOnCoordinatorMachine: known?.isOnCoordinatorMachine ?? false,
    error: null,
    read: async function* (backup, signal) {
      try {
        yield* backups.read(backup, signal)
      } catch (error) {
        if (isDamage(error)) record(backup.id, null)
        throw error
      }
    },
    remove: async (backup, signal) => {
      const isRemoved = await backups.remove(backup, signal)
      if (isRemoved) record(backup.id, null)
      else lockedAt.set(backup.id, now())
      return isRemoved
    },
    isLocked: ({ id }) => now() - (lockedAt.get(id) ?? -Infinity) < LOCK_RETRY_MS,
    refresh,
  }
  backupLocations.set(key, location)
  return {
    isPublished,
    current: () => location,
    refresh,
    add: ({ manifest, text }) => record(manifest.id, { manifest, text }),
    setOnCoordinatorMachine: (isOn) => update({ isOnCoordinatorMachine: isOn }),
    setError: (error) => (error === location.error ? undefined : update({ error })),
  }
}
