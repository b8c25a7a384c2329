// The part of the k3s.config step that delivers the spec's files.
import { textDigest } from '@drover/protocol'
import {
  changedFilePaths,
  type FileOrder,
  isSameContent,
  renderSecretOptions,
  SECRET_OPTIONS_PATH,
  secretFormatOf,
} from '@drover/protocol/files'
import { namedSecretValues, substituteSecrets } from '@drover/protocol/secrets'
import { MIB } from '../../core/disk-space.ts'
import { type FileRecord, renderFileRecord } from '../../core/k3s/install/markers.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath, parentFolderOf } from '../../host/path.ts'
import {
  FILE_RECORD_PATH,
  hashOfRegularFile,
  isNewerThanK3sStart,
  readChangedSpecFiles,
  readFileRecord,
  readSmallFile,
  recordedPathsOf,
} from '../../host/read/spec-files.ts'
import { coordinatorSources, downloadVerified } from '../shared/download.ts'
import { undoDirOf } from '../shared/rollback-copies.ts'
import type { StepContext } from '../shared/step.ts'
import { isPlainFile, removeSpecFile } from './remove-files.ts'

type Context = StepContext<'k3s.config'>

/** Lists the files that are to be written or removed. */
export const outdatedSpecFiles = async (
  host: HostReader,
  { params }: Context,
): Promise<readonly string[]> => [
  ...new Set([
    ...changedFilePaths((await readFileRecord(host)).files, params.files),
    ...(await readChangedSpecFiles(host)),
  ]),
]

/** Lists the files that the step may change, for its rollback copies. */
export const specFilePaths = async (
  host: HostReader,
  { params }: Context,
): Promise<readonly AbsolutePath[]> => {
  const paths = new Set((params.files ?? []).map(({ path }) => absolutePath(path)))
  for (const path of recordedPathsOf(await readFileRecord(host)))
    if (await isPlainFile(host, path)) paths.add(path)
  return [...paths]
}

const fetchTemplate = async (host: HostWriter, context: Context, file: FileOrder): Promise<string> => {
  const { path, sha256 } = file
  if (path === SECRET_OPTIONS_PATH) return renderSecretOptions(context.params.config) ?? ''
  const to = joinPath(undoDirOf(context.order), 'download')
  await downloadVerified(host, coordinatorSources(context.settings, sha256), {
    wanted: { sha256, releaseName: path, maxBytes: MIB },
    to,
    reportProgress: () => undefined,
  })
  const text = (await host.files.text(to)) ?? ''
  await host.files.remove(to)
  return text
}

/** A file of the order. `text` is null if the host already has that content. */
type PreparedFile = {
  readonly order: FileOrder
  readonly text: string | null
  readonly onDisk: string
  readonly needsRestart: boolean
}

const prepareFile = async (host: HostWriter, context: Context, order: FileOrder): Promise<PreparedFile> => {
  const path = absolutePath(order.path)
  const onDisk = (await hashOfRegularFile(host, path)) ?? ''
  if (!(await outdatedSpecFiles(host, context)).includes(path))
    return { order, text: null, onDisk, needsRestart: false }
  const template = await fetchTemplate(host, context, order)
  const text = substituteSecrets(template, namedSecretValues(context.secrets), secretFormatOf(path, template))
  const existing = await readSmallFile(host, path)
  const isOurs = path in (await readFileRecord(host)).files
  return !isOurs && existing !== null && isSameContent(path, existing, text)
    ? { order, text: null, onDisk, needsRestart: await isNewerThanK3sStart(host, path) }
    : { order, text, onDisk: textDigest(text), needsRestart: true }
}

/** Fetches the content of the files that change. Nothing outside the step's own folder is written. */
export const prepareSpecFiles = async (
  host: HostWriter,
  context: Context,
): Promise<readonly PreparedFile[]> => {
  const prepared: PreparedFile[] = []
  for (const order of context.params.files ?? []) prepared.push(await prepareFile(host, context, order))
  return prepared
}

/**
 * Creates missing folders at or below `agent` with mode 0700. k3s creates that folder as private, but doesn't
 * correct the mode of an existing folder.
 */
const makePrivateFolders = async (host: HostWriter, path: AbsolutePath): Promise<void> => {
  const folder = parentFolderOf(path)
  if (!/\/agent(?:\/|$)/.test(folder) || (await host.files.has(folder))) return
  await makePrivateFolders(host, folder)
  await host.files.makeFolder(folder, 0o700)
}

const writeFile = async (host: HostWriter, { order, text }: PreparedFile): Promise<void> => {
  const path = absolutePath(order.path)
  if (text !== null) {
    await makePrivateFolders(host, path)
    await host.files.write(path, text, 0o600)
  } else if (order.secrets !== undefined) await host.files.setMode(path, 0o600)
}

const recordOf = (prepared: readonly PreparedFile[]): FileRecord['files'] =>
  Object.fromEntries(
    prepared.map(({ order: { path, sha256, secrets }, onDisk }) => [
      path,
      { sha256, ...(secrets === undefined ? {} : { secrets }), onDisk },
    ]),
  )

/**
 * Removes obsolete files, writes changed files, and returns the paths of both. The file record is written
 * after the removals and before the writes, so that it lists all of Drover's files even if the step is
 * interrupted.
 */
export const syncSpecFiles = async (
  host: HostWriter,
  prepared: readonly PreparedFile[],
): Promise<readonly string[]> => {
  const before = await readFileRecord(host)
  const files = recordOf(prepared)
  const obsolete = recordedPathsOf(before).filter((path) => !(path in files))
  if (obsolete.length === 0 && prepared.length === 0) return []
  const needsRestart = obsolete.length > 0 || prepared.some((file) => file.needsRestart)
  const stamp = needsRestart ? textDigest(JSON.stringify([before.stamp, files])) : before.stamp
  for (const path of obsolete) await removeSpecFile(host, path)
  await host.files.write(FILE_RECORD_PATH, renderFileRecord({ files, stamp }), 0o600)
  for (const file of prepared) await writeFile(host, file)
  return [...obsolete, ...prepared.flatMap(({ order, text }) => (text === null ? [] : [order.path]))]
}
