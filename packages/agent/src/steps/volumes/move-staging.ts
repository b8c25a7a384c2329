// restic updates the files of an earlier copy in place, which goes wrong for some. It creates a file with
// several links again, but writes only its changed parts. And it fills the holes of a sparse file.
import { MIB } from '../../core/disk-space.ts'
import type { ResticLine } from '../../core/volumes/restic-output.ts'
import type { FileStat } from '../../host/files.ts'
import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import { readOutput, type ResticContext, type Restore, runRestic } from './restic.ts'

/** restic always writes a smaller file completely. */
const MIN_CHUNK_BYTES = MIB / 2

/** A file that has more than doubled may have grown by a hole. */
const mustBeRewritten = (
  { bytes, storedBytes, modifiedMs }: FileStat,
  { size, mtime }: ResticLine,
): boolean =>
  (size !== bytes || Date.parse(mtime) !== modifiedMs) && (storedBytes < bytes || size > 2 * bytes)

/** A pod has chosen the links in a copy, so a path that leads through one is skipped. */
const statWithoutLinks = async (host: HostWriter, path: AbsolutePath): Promise<FileStat | null> =>
  (await host.files.realPath(path).catch(() => null)) === path ? host.files.stat(path) : null

/** Removes the changed files of an earlier copy that restic must write from scratch. */
export const removeFilesToRewrite = async (
  host: HostWriter,
  context: ResticContext,
  { from, into }: Restore,
): Promise<void> => {
  const files: ResticLine[] = []
  const to = readOutput(context, (node) => {
    if (node.type === 'file' && node.size > MIN_CHUNK_BYTES) files.push(node)
  })
  await runRestic(host, context, { args: ['ls', '--json', ...from], isLowPriority: false, to })
  // All are judged first, because removing one link changes the others.
  const outdated: AbsolutePath[] = []
  for (const file of files) {
    const path = joinPath(into, file.path.slice(1))
    const stat = await statWithoutLinks(host, path)
    if (stat?.kind === 'file' && mustBeRewritten(stat, file)) outdated.push(path)
  }
  for (const path of outdated) await host.files.remove(path)
}
