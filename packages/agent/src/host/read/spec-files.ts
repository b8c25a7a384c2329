import { DROVER_LAYOUT } from '@drover/protocol'
import { type FileRecord, parseFileRecord } from '../../core/k3s/install/markers.ts'
import type { HostReader } from '../host.ts'
import { type AbsolutePath, absolutePath } from '../path.ts'

type Host = Pick<HostReader, 'files'>

export const FILE_RECORD_PATH = absolutePath(DROVER_LAYOUT.specFiles)

export const readFileRecord = async (host: Host): Promise<FileRecord> =>
  parseFileRecord((await host.files.text(FILE_RECORD_PATH)) ?? '')

export const recordedPathsOf = ({ files }: FileRecord): readonly AbsolutePath[] =>
  Object.keys(files).map((path) => absolutePath(path))

/** Returns null for anything but a regular file. */
export const hashOfRegularFile = async (host: Host, path: AbsolutePath): Promise<string | null> =>
  (await host.files.stat(path))?.kind === 'file' ? host.files.sha256(path) : null

/** Lists the spec's files that were changed or deleted outside Drover. */
export const readChangedSpecFiles = async (host: Host): Promise<readonly AbsolutePath[]> => {
  const record = await readFileRecord(host)
  const paths = recordedPathsOf(record)
  const hashes = await Promise.all(paths.map((path) => hashOfRegularFile(host, path)))
  return paths.filter((path, at) => hashes[at] !== record.files[path]?.onDisk)
}

/** True if a file was written after k3s last came up. The k3s unit touches a marker file at that moment. */
export const isNewerThanK3sStart = async (host: Host, path: AbsolutePath): Promise<boolean> => {
  const [file, marker] = await Promise.all(
    [path, absolutePath(DROVER_LAYOUT.wasActive)].map((one) => host.files.stat(one)),
  )
  return (file?.modifiedMs ?? 0) > (marker?.modifiedMs ?? Infinity)
}

const MAX_TEXT_BYTES = 1_048_576

/** Returns null for anything but a regular file of a size that a spec's file can have. */
export const readSmallFile = async (host: Host, path: AbsolutePath): Promise<string | null> => {
  const stat = await host.files.stat(path)
  return stat?.kind === 'file' && stat.bytes <= MAX_TEXT_BYTES ? host.files.text(path) : null
}
