import * as z from 'zod'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath, parentFolderOf } from '../../host/path.ts'

const EntrySchema = z.discriminatedUnion('was', [
  z.strictObject({ path: z.string(), was: z.literal('absent') }),
  z.strictObject({ path: z.string(), was: z.literal('link'), target: z.string() }),
  z.strictObject({ path: z.string(), was: z.literal('file'), copy: z.string() }),
])
/**
 * Records what was at some paths before a step: nothing, a symlink, or a file with a rollback copy. It holds
 * no file content.
 */
export const SavedFilesSchema = z.strictObject({
  entries: z.array(EntrySchema).max(256),
  folders: z.array(z.string()).max(4096),
})
export type SavedFiles = z.infer<typeof SavedFilesSchema>
type Entry = z.infer<typeof EntrySchema>

export type Attempt = { readonly id: string; readonly attempt: number }

/** The directory in which an attempt keeps its rollback copies. */
export const undoDirOf = (order: Attempt): AbsolutePath =>
  absolutePath(`/var/lib/drover/undo/${order.id}-${String(order.attempt)}`)

/** Lists the parent folders of these paths that don't exist, deepest first. */
export const absentFolders = async (
  host: HostReader,
  paths: readonly AbsolutePath[],
): Promise<readonly string[]> => {
  const missing = new Set<string>()
  for (const path of paths) {
    for (
      let folder = parentFolderOf(path);
      folder !== '/' && !(await host.files.has(folder));
      folder = parentFolderOf(folder)
    )
      missing.add(folder)
  }
  return [...missing].toSorted((a, b) => b.length - a.length)
}

/**
 * Makes rollback copies of the paths, with mode, owner and times, and records which parent directories don't
 * exist yet.
 */
export const saveFiles = async (
  host: HostWriter,
  order: Attempt,
  paths: readonly AbsolutePath[],
): Promise<SavedFiles> => {
  const folder = undoDirOf(order)
  const entries: Entry[] = []
  const folders = [...(await absentFolders(host, paths))]
  await host.files.makeFolder(folder, 0o700)
  for (const [index, path] of paths.entries()) {
    const stat = await host.files.stat(path)
    if (stat === null) entries.push({ path, was: 'absent' })
    else if (stat.kind === 'link')
      entries.push({ path, was: 'link', target: (await host.files.readLink(path)) ?? '' })
    else if (stat.kind !== 'file') throw new Error(`${path} is neither a file nor a link`)
    else {
      const copy = joinPath(folder, String(index))
      await host.files.duplicate(path, copy)
      entries.push({ path, was: 'file', copy })
    }
  }
  return { entries, folders }
}

const restoreEntry = async (host: HostWriter, entry: Entry): Promise<void> => {
  const path = absolutePath(entry.path)
  if (entry.was === 'absent') return host.files.remove(path)
  if (entry.was === 'link') return host.files.symlink(entry.target, path)
  if (await host.files.has(absolutePath(entry.copy)))
    await host.files.duplicate(absolutePath(entry.copy), path)
}

/** Restores the saved paths and removes the directories that didn't exist before. Idempotent. */
export const restoreFiles = async (host: HostWriter, saved: SavedFiles): Promise<void> => {
  for (const entry of saved.entries) await restoreEntry(host, entry)
  for (const folder of saved.folders) await host.files.removeEmpty(absolutePath(folder))
}

/** The undo of a step whose notes are the result of `saveFiles`. */
export const undoFiles = (host: HostWriter, _context: unknown, notes: unknown): Promise<void> =>
  restoreFiles(host, SavedFilesSchema.parse(notes))

/** Like `undoFiles`, for files that include a unit. */
export const undoUnitFiles: typeof undoFiles = async (host, context, notes) => {
  await undoFiles(host, context, notes)
  await host.units.reload()
}
