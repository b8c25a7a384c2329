import { DroverError } from '@drover/protocol'
import { MIB } from '../../core/disk-space.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { joinPath } from '../../host/path.ts'
import { HOST_PATHS, k3sPrograms, readK3sInstallRecord } from '../../host/read/k3s-markers.ts'
import type { DownloadSpec } from '../shared/download.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { unpackPreparedK3s } from './pre-unpack.ts'
import {
  binaryFileOf,
  findSpaceShortage,
  imageFileOf,
  INSTALL_FREE_BYTES,
  PREPARED_DIR,
  PREPARED_MARKERS,
  preparedPath,
  removePreparedRelease,
  reuseOrFetch,
} from './release-files.ts'

type Context = StepContext<'binary.prepare'>

/** Each download leaves the room that the installation will ask for. */
const DOWNLOAD_FREE_BYTES = INSTALL_FREE_BYTES + 768 * MIB
const PULL_LIMIT_SECONDS = 3_000
const COMPLETE_MARKER = joinPath(PREPARED_MARKERS, 'complete')
const INCOMING = joinPath(PREPARED_DIR, 'incoming')

/** A run that waits for its window has installed the files already. */
const missingFiles = async (host: HostReader, { params }: Context): Promise<readonly DownloadSpec[]> => {
  const { sha256, images = {} } = (await readK3sInstallRecord(host)) ?? {}
  const installed = new Set([sha256, ...Object.values(images)])
  const wanted = [binaryFileOf(params), ...params.images.map(imageFileOf)].filter(
    (file) => !installed.has(file.sha256),
  )
  const hashes = await Promise.all(wanted.map((file) => host.files.sha256(preparedPath(file.sha256))))
  return wanted.filter((file, index) => hashes[index] !== file.sha256)
}

const isPrepared = async (host: HostReader, context: Context): Promise<boolean> =>
  (await host.files.text(COMPLETE_MARKER)) === JSON.stringify(context.params) &&
  (await missingFiles(host, context)).length === 0

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  if (!(await host.files.has(HOST_PATHS.claim))) return blocked('order.claim', 'this host is in no cluster')
  const shortage = await findSpaceShortage(host, INSTALL_FREE_BYTES)
  if (shortage !== null) return blocked('step.space', shortage)
  return (await isPrepared(host, context))
    ? { is: 'satisfied', message: `${context.params.version} is prepared` }
    : { is: 'needed', message: `${context.params.version} isn't prepared yet` }
}

const requireSpace = async (host: HostReader, need: number): Promise<void> => {
  const shortage = await findSpaceShortage(host, need)
  if (shortage !== null) throw new DroverError('step.space', shortage)
}

const download = async (host: HostWriter, context: Context, wanted: DownloadSpec): Promise<void> => {
  await requireSpace(host, DOWNLOAD_FREE_BYTES)
  await host.files.makeFolder(PREPARED_DIR, 0o700)
  try {
    await reuseOrFetch(host, context, { wanted, to: INCOMING })
    await requireSpace(host, INSTALL_FREE_BYTES)
    await host.files.rename(INCOMING, preparedPath(wanted.sha256))
  } finally {
    await host.files.remove(INCOMING)
  }
}

/** crictl goes through the CRI, so it uses the mirrors and credentials that the kubelet would. */
const pullImage = async (host: HostWriter, { reportProgress }: Context, image: string): Promise<void> => {
  const crictl = (verb: 'inspecti' | 'pull') =>
    host.units.run({
      title: `crictl ${verb}`,
      command: [k3sPrograms(host).binary, 'crictl', verb, image],
      limitSeconds: PULL_LIMIT_SECONDS,
    })
  if ((await crictl('inspecti')).code === 0) return
  await requireSpace(host, DOWNLOAD_FREE_BYTES)
  reportProgress(`pulling ${image}`)
  const { code, stderr } = await crictl('pull')
  if (code === 0) return
  const cause = stderr
    .trim()
    .split('\n')
    .at(-1)
    ?.replace(/^.*msg="(.*)"$/, '$1')
    .replaceAll('\\"', '"')
    .slice(-300)
  throw new DroverError('binary.origin', `${image} can't be pulled: ${cause || 'it took too long'}`, {
    evidence: stderr,
  })
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { params } = context
  if (!(await host.files.has(preparedPath(params.sha256)))) await removePreparedRelease(host)
  for (const file of await missingFiles(host, context)) await download(host, context, file)
  if (params.unpack && (await findSpaceShortage(host, DOWNLOAD_FREE_BYTES)) === null)
    await unpackPreparedK3s(host, params)
  for (const image of params.pull) await pullImage(host, context, image)
  await host.files.write(COMPLETE_MARKER, JSON.stringify(params), 0o644)
  return null
}

export const binaryPrepareStep: StepModule<'binary.prepare'> = {
  check,
  apply,
  verify: async (host, context) => {
    if (await isPrepared(host, context)) return {}
    throw new DroverError('binary.hash', `the prepared files in ${PREPARED_DIR} are missing or damaged`)
  },
  undo: 'irreversible',
}
