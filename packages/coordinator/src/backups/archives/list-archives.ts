import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { DroverError } from '@drover/protocol'
import type { LocalArchive } from '../../fleet/state/archives.ts'
import { type ManifestKeys, verifyOwnManifest } from './signed-manifest.ts'
import { archivePathOf } from '../../core/backups/file-pair.ts'

export type ArchiveListDeps = {
  readonly keys: ManifestKeys
  readonly log: { readonly warn: (fields: object, text: string) => void }
}

/**
 * Lists this coordinator's archives in a folder by their manifests. One that is damaged or foreign is logged
 * and left where it is.
 */
export const listArchives = async (
  folder: string,
  { keys, log }: ArchiveListDeps,
): Promise<readonly LocalArchive[]> => {
  const archives: LocalArchive[] = []
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name)
    const archive = archivePathOf(path)
    if (entry.isDirectory() || archive === null) continue
    try {
      archives.push({ ...verifyOwnManifest(await readFile(path, 'utf8'), keys), path: archive })
    } catch (error) {
      if (!(error instanceof DroverError)) throw error
      log.warn({}, `ignoring ${path}: ${error.message}`)
    }
  }
  return archives
}

/** Sorts archives by when they were written, newest first. The epoch decides if the clock was set back. */
export const lastWrittenFirst = (archives: readonly LocalArchive[]): readonly LocalArchive[] =>
  archives.toSorted(({ manifest: a }, { manifest: b }) => b.epoch - a.epoch || b.createdAt - a.createdAt)

const UNFINISHED_ARCHIVE = /^[0-9a-f-]{36}\.part$/

/** Removes the archives that were being written when the coordinator stopped. */
export const removeUnfinishedArchives = async (folder: string): Promise<void> => {
  for (const name of await readdir(folder))
    if (UNFINISHED_ARCHIVE.test(name)) await rm(join(folder, name), { force: true })
}
