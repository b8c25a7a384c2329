// The spec's files as part of the settings that k3s last worked with.
import type { K3sConfig } from '@drover/protocol'
import { componentConfigFolderOf, filesNamedBy } from '@drover/protocol/files'
import * as z from 'zod'
import { parseFileRecord } from '../../core/k3s/install/markers.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath } from '../../host/path.ts'
import { FILE_RECORD_PATH, readFileRecord, recordedPathsOf } from '../../host/read/spec-files.ts'
import { isPlainFile, removeSpecFile } from './remove-files.ts'

export const WorkingFilesSchema = z.object({
  record: z.string().nullable(),
  files: z.record(z.string(), z.object({ base64: z.string(), mode: z.int() }).nullable()),
})
/**
 * The text of the file record, and the content of each file that a change may replace. Null means that the
 * file didn't exist.
 */
export type WorkingFiles = z.infer<typeof WorkingFilesSchema>

/**
 * k3s copies the file named by `kubelet-arg: config` into the kubelet's drop-in folder, and leaves the copy
 * there when the argument is removed. A rollback must delete that copy.
 */
export const kubeletConfigCopyOf = (config: K3sConfig): readonly AbsolutePath[] =>
  filesNamedBy(config).some(({ option }) => option === 'kubelet-arg: config')
    ? [absolutePath(`${componentConfigFolderOf({})}/kubelet.conf.d/10-cli-config.conf`)]
    : []

const MAX_FILE_BYTES = 4_194_304

/** Copies the files at these paths, whoever wrote them. */
export const readWorkingFiles = async (
  host: HostReader,
  paths: readonly AbsolutePath[],
): Promise<WorkingFiles> => {
  const files: WorkingFiles['files'] = {}
  for (const path of new Set([...paths, ...recordedPathsOf(await readFileRecord(host))])) {
    const bytes = (await isPlainFile(host, path)) ? await host.files.read(path, MAX_FILE_BYTES) : null
    const mode = (await host.files.stat(path))?.mode ?? 0o600
    files[path] = bytes === null ? null : { base64: Buffer.from(bytes).toString('base64'), mode }
  }
  return { record: await host.files.text(FILE_RECORD_PATH), files }
}

/** Writes the copies back, and removes the files that Drover has added since. Idempotent. */
export const restoreWorkingFiles = async (
  host: HostWriter,
  { record, files }: WorkingFiles = { record: null, files: {} },
): Promise<void> => {
  const kept = parseFileRecord(record ?? '').files
  const added = recordedPathsOf(await readFileRecord(host)).filter((path) => !(path in kept))
  for (const path of new Set([...added, ...Object.keys(files).map((name) => absolutePath(name))])) {
    const copy = files[path] ?? null
    if (copy === null) await removeSpecFile(host, path)
    else await host.files.write(path, Buffer.from(copy.base64, 'base64'), copy.mode)
  }
  await (record === null
    ? host.files.remove(FILE_RECORD_PATH)
    : host.files.write(FILE_RECORD_PATH, record, 0o600))
}
