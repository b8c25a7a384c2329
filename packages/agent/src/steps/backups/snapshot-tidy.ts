import { DroverError } from '@drover/protocol'
import * as z from 'zod'
import { isInsideFolder } from '../../core/k3s/install/leftovers.ts'
import { type CleanupSelection, selectCleanup } from '../../core/snapshots/retention.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import {
  DATASTORE_PATHS,
  K3S_SERVER_FOLDER,
  readOldDatastores,
  readRollbackCopies,
} from '../../host/read/datastore.ts'
import { readAllSnapshots, snapshotBytes, snapshotFolder } from '../../host/read/snapshots.ts'
import { removeK3sFiles } from '../uninstall/k3s-files.ts'
import { removeSnapshot } from './snapshots.ts'
import type { StepCheckResult, StepContext, StepModule } from '../shared/step.ts'
import { checkClusterClaim } from '../preconditions/claim.ts'
import { readClaim } from '../../host/read/k3s-markers.ts'

type Context = StepContext<'snapshot.tidy'>

const NotesSchema = z.strictObject({
  snapshots: z.array(z.string()),
  folders: z.array(z.string()),
  bytes: z.int(),
})
type Notes = z.infer<typeof NotesSchema>

const folderPath = (name: string): AbsolutePath => joinPath(K3S_SERVER_FOLDER, ...name.split('/'))

/** Lists the snapshots and rollback copies that this step's retention settings allow to be removed now. */
const findExpired = async (
  host: HostReader,
  { params }: Pick<Context, 'params'>,
  incarnation: number,
): Promise<CleanupSelection> => {
  const [snapshots, rollbackCopies] = await Promise.all([
    readAllSnapshots(host),
    readRollbackCopies(host, incarnation),
  ])
  const expired = selectCleanup({ ...params, snapshots, rollbackCopies, now: Date.now() })
  const replaced = ((await readOldDatastores(host)) ?? []).filter((path) =>
    params.oldDatastores?.includes(path),
  )
  return { ...expired, folders: [...expired.folders, ...replaced] }
}

const readIncarnation = async (host: HostReader): Promise<number> => (await readClaim(host))?.incarnation ?? 0

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const mismatch = await checkClusterClaim(host, context.params.cluster)
  if (mismatch !== null) return mismatch
  const { snapshots, folders } = await findExpired(host, context, await readIncarnation(host))
  const all = [...snapshots, ...folders]
  return all.length === 0
    ? { is: 'satisfied', message: 'nothing is old enough' }
    : { is: 'needed', message: `old: ${all.join(', ')}` }
}

const bytesOf = async (
  host: HostReader,
  { snapshots, folders }: CleanupSelection,
  incarnation: number,
): Promise<number> => {
  const files = await Promise.all(snapshots.map(async (name) => ({ bytes: await snapshotBytes(host, name) })))
  const rollbackCopies = (await readRollbackCopies(host, incarnation)).filter(({ name }) =>
    folders.includes(name),
  )
  return [...files, ...rollbackCopies].reduce((sum, one) => sum + one.bytes, 0)
}

/**
 * The list is journaled before anything is removed, so that after a crash the step removes the same items and
 * reports all of them.
 */
const note = async (host: HostReader, context: Context): Promise<Notes> => {
  const incarnation = await readIncarnation(host)
  const { snapshots, folders } = await findExpired(host, context, incarnation)
  return {
    snapshots: [...snapshots],
    folders: [...folders],
    bytes: await bytesOf(host, { snapshots, folders }, incarnation),
  }
}

/**
 * Deletes a rollback copy of the datastore. The copy is a symlink if the datastore was on another disk. If
 * the live datastore uses the same target, only the link is removed.
 */
const removeRollbackCopy = async (host: HostWriter, folder: AbsolutePath): Promise<void> => {
  const live = await host.files.realPath(DATASTORE_PATHS.folder)
  const target = await host.files.realPath(folder)
  const isInUse = live !== null && target !== null && (live === target || isInsideFolder(live, target))
  await (isInUse ? host.files.remove(folder) : removeK3sFiles(host, [folder]))
}

const apply = async (host: HostWriter, _context: Context, notes: unknown): Promise<Notes> => {
  const toRemove = NotesSchema.parse(notes)
  for (const name of toRemove.snapshots) await removeSnapshot(host, name)
  for (const name of toRemove.folders) await removeRollbackCopy(host, folderPath(name))
  return toRemove
}

/**
 * Removes Drover's automatic snapshots and rollback copies once they are old and newer ones exist. Never
 * removes the last good snapshot.
 */
export const snapshotTidyStep: StepModule<'snapshot.tidy'> = {
  check,
  note,
  apply,
  verify: async (host, _context, receipt) => {
    const removed = NotesSchema.catch({ snapshots: [], folders: [], bytes: 0 }).parse(receipt)
    for (const path of [
      ...removed.snapshots.map((name) => snapshotFolder(name)),
      ...removed.folders.map((name) => folderPath(name)),
    ]) {
      if (await host.files.has(path)) throw new DroverError('step.tool', `${path} still exists`)
    }
    return removed
  },
  undo: 'irreversible',
}
