import { mkdir } from 'node:fs/promises'
import type { Context } from '../../fleet/context.ts'
import { type CopyVerdict, judgeCopies } from '../../core/backups/copy-retention.ts'
import { type CopyStanding, mayDeleteCopy } from '../../core/backups/deletion-rule.ts'
import { type LocalArchive, coordinatorArchivesOf } from './local-archives.ts'
import { describeSpaceShortage } from '../../system/free-space.ts'
import {
  hasChecksum,
  hasSize,
  lastWrittenFirst,
  listArchives,
  removeArchive,
  removeUnfinishedArchives,
  streamFile,
} from './archive-files.ts'

type Deps = Pick<Context, 'state' | 'dataDir'>

/**
 * Only the coordinator dates these backups, so no host can fill the hourly slots with false dates. The hourly
 * rule therefore guarantees a time span without `recentDays`.
 */
const RETENTION = { policy: { last: 5, hourly: 24 }, recentDays: 0 } as const

/** Applies retention to the coordinator's own backups on its disk. */
export const judgeCoordinatorBackups = ({
  state,
  now,
}: Pick<Context, 'state' | 'now'>): readonly CopyVerdict[] =>
  judgeCopies(
    [...coordinatorArchivesOf(state).values()].map(({ manifest }) => manifest),
    { ...RETENTION, now: now() },
  )

const newestFirst = ({ state }: Deps): readonly LocalArchive[] =>
  lastWrittenFirst([...coordinatorArchivesOf(state).values()])

const remove = async ({ state }: Deps, archive: LocalArchive): Promise<void> => {
  await removeArchive(archive)
  coordinatorArchivesOf(state).delete(archive.manifest.id)
}

const isComplete = ({ path, manifest }: LocalArchive): Promise<boolean> => hasSize(path, manifest.bytes)

export const isArchiveIntact = ({ path, manifest }: LocalArchive): Promise<boolean> =>
  hasChecksum(streamFile(path), manifest).catch(() => false)

/** Finds the coordinator's own backups at startup. */
export const loadCoordinatorBackups = async (
  context: Deps & Pick<Context, 'keys' | 'log'>,
): Promise<void> => {
  const folder = context.dataDir.coordinatorBackups
  await mkdir(folder, { recursive: true, mode: 0o700 })
  await removeUnfinishedArchives(folder)
  for (const archive of await listArchives(folder, context))
    if (archive.manifest.cluster === null && (await isComplete(archive)))
      coordinatorArchivesOf(context.state).set(archive.manifest.id, archive)
}

/**
 * Verifies backups, newest first, until one is intact, and returns whether older backups may be deleted.
 * Damaged backups are dropped from the in-memory list.
 */
const mayDeleteOlder = async (context: Deps): Promise<boolean> => {
  const standings: CopyStanding[] = []
  for (const archive of newestFirst(context)) {
    const isIntact = await isArchiveIntact(archive)
    standings.push(isIntact ? 'proved' : 'damaged')
    if (isIntact) break
    coordinatorArchivesOf(context.state).delete(archive.manifest.id)
  }
  return mayDeleteCopy([standings])
}

export const pruneCoordinatorBackups = async (context: Deps & Pick<Context, 'now'>): Promise<void> => {
  for (const archive of newestFirst(context))
    if (!(await isComplete(archive))) coordinatorArchivesOf(context.state).delete(archive.manifest.id)
  const isAnyExpired = judgeCoordinatorBackups(context).some(({ isKept }) => !isKept)
  if (!isAnyExpired || !(await mayDeleteOlder(context))) return
  for (const { manifest, isKept } of judgeCoordinatorBackups(context)) {
    const archive = coordinatorArchivesOf(context.state).get(manifest.id)
    if (!isKept && archive !== undefined) await remove(context, archive)
  }
}

/**
 * Deletes the oldest backups, but never the newest intact one, until this many bytes are free. Describes the
 * shortage if that isn't enough, and otherwise returns null.
 */
export const makeRoomForCoordinatorBackup = async (
  context: Deps & Pick<Context, 'freeBytes'>,
  bytes: number,
): Promise<string | null> => {
  const shortage = async (): Promise<string | null> =>
    describeSpaceShortage(await context.freeBytes(context.dataDir.root), bytes, 'a backup of its own state')
  if ((await shortage()) === null || !(await mayDeleteOlder(context))) return shortage()
  for (const archive of newestFirst(context).slice(1).toReversed()) {
    if ((await shortage()) === null) break
    await remove(context, archive)
  }
  return shortage()
}
