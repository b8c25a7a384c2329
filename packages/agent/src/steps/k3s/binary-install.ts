import { DroverError } from '@drover/protocol'
import { type K3sInstallRecord, renderStateFile } from '../../core/k3s/install/markers.ts'
import { parseK3sVersionOutput } from '../../core/k3s/install/programs.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import {
  HOST_PATHS,
  k3sPrograms,
  latestBinaryPath,
  readK3sInstallRecord,
  recordedBinaryHash,
} from '../../host/read/k3s-markers.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { restoreFiles, SavedFilesSchema, saveFiles } from '../shared/rollback-copies.ts'
import { K3S_CURRENT_LINK, K3S_UNPACK_DIR, preUnpackK3s, removePreUnpackedK3s } from './pre-unpack.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { isDroversInstallation } from '../../host/read/changed-files.ts'
import { isExecutableFile } from '../../host/read/k3s-binary.ts'
import {
  binaryFileOf,
  findSpaceShortage,
  imageFileOf,
  INSTALL_FREE_BYTES,
  removePreparedRelease,
  reuseOrFetch,
} from './release-files.ts'
import { reconcileStartedBinary } from './start-k3s.ts'
import { labelK3sBinary, labelNewDataFolder } from './selinux-labels.ts'
import { findForeignUnitsAndScripts, hasUnrecordedBinary } from '../preconditions/foreign-files.ts'

type Context = StepContext<'binary.install'>

const UNPACK_TIMEOUT_MS = 900_000

const incomingBinary = (host: HostReader): AbsolutePath =>
  absolutePath(`${k3sPrograms(host).binary}-incoming`)
const imagePath = (name: string): AbsolutePath => joinPath(HOST_PATHS.images, name)
const incomingImage = (name: string): AbsolutePath => joinPath(HOST_PATHS.images, `.${name}.drover-incoming`)

/** Returns the paths of a k3s that Drover didn't install, if any. */
const findForeignFiles = async (host: HostReader, { params }: Context): Promise<readonly string[]> => {
  const { binary } = k3sPrograms(host)
  const units = await findForeignUnitsAndScripts(host)
  const isForeign = (await hasUnrecordedBinary(host)) && (await host.files.sha256(binary)) !== params.sha256
  return isForeign ? [...units, binary] : units
}

const missingImages = async (
  host: HostReader,
  context: Context,
): Promise<readonly Context['params']['images'][number][]> => {
  const hashes = await Promise.all(
    context.params.images.map((image) => host.files.sha256(imagePath(image.name))),
  )
  return context.params.images.filter((image, index) => hashes[index] !== image.sha256)
}

/**
 * True if the file has the hash of the requested k3s binary. Hashing is skipped only if the install record
 * already shows that it is a different binary.
 */
const isRequestedBinary = async (
  host: HostReader,
  path: AbsolutePath,
  { params }: Context,
): Promise<boolean> =>
  (recordedBinaryHash(await readK3sInstallRecord(host), await host.files.stat(path)) ?? params.sha256) ===
    params.sha256 && (await host.files.sha256(path)) === params.sha256

const findMissingPart = async (host: HostReader, context: Context): Promise<string | null> => {
  const { params } = context
  const path = await latestBinaryPath(host)
  if (!(await isRequestedBinary(host, path, context))) return `${path} isn't ${params.version}`
  if (!isExecutableFile(await host.files.stat(k3sPrograms(host).binary)))
    return `${k3sPrograms(host).binary} can't be run`
  const [image] = await missingImages(host, context)
  if (image !== undefined) return `${image.name} is missing`
  const installed = await readK3sInstallRecord(host)
  if (installed === null || installed.sha256 !== params.sha256 || installed.version !== params.version)
    return "it isn't recorded as installed"
  const unrecorded = params.images.find((one) => installed.images[one.name] !== one.sha256)
  return unrecorded === undefined ? null : `${unrecorded.name} isn't recorded as installed`
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const traces = (await isDroversInstallation(host)) ? [] : await findForeignFiles(host, context)
  if (traces.length > 0) return blocked('k3s.foreign', `not installed by Drover: ${traces.join(', ')}`)
  const reason = await findMissingPart(host, context)
  if (reason === null) return { is: 'satisfied', message: `${context.params.version} is installed` }
  const shortage = await findSpaceShortage(host, INSTALL_FREE_BYTES)
  return shortage === null ? { is: 'needed', message: reason } : blocked('step.space', shortage)
}

const note: StepModule<'binary.install'>['note'] = (host, context) =>
  saveFiles(host, context.order, [
    k3sPrograms(host).binary,
    k3sPrograms(host).nextBinary,
    ...k3sPrograms(host).links,
    HOST_PATHS.installed,
    HOST_PATHS.previousBinary,
    K3S_CURRENT_LINK,
    ...context.params.images.map((image) => imagePath(image.name)),
  ])

/**
 * Labels and runs the binary, and checks that it reports the requested version, which also proves that it
 * runs on this machine.
 */
const verifyRunnable = async (host: HostWriter, path: AbsolutePath, version: string): Promise<void> => {
  await labelK3sBinary(host, path)
  const ran = await host.tools.runVersion(path)
  const reportedVersion = ran.code === 0 ? parseK3sVersionOutput(ran.stdout) : null
  if (reportedVersion === version) return
  const evidence = `${path} --version: exit ${String(ran.code)}${ran.timedOut ? ' (timed out)' : ''}\n${ran.stdout.slice(0, 1000)}\n${ran.stderr.slice(0, 1000)}`
  if (ran.timedOut)
    throw new DroverError(
      'binary.unrunnable',
      "the file didn't report its version in time: the host may be too busy",
      {
        evidence,
      },
    )
  const message =
    reportedVersion === null
      ? "the file doesn't run as k3s on this host"
      : `the file is k3s ${reportedVersion} instead of ${version}`
  throw new DroverError('binary.unrunnable', message, { evidence })
}

/**
 * Writes the install record for a k3s binary that is installed or about to be renamed into place. The
 * recorded size and mtime stay valid after that rename.
 */
const writeInstallRecord = async (
  host: HostWriter,
  { params }: Context,
  has: { file: AbsolutePath; links?: string[]; images?: K3sInstallRecord['images'] },
): Promise<void> => {
  const [before, stat] = await Promise.all([readK3sInstallRecord(host), host.files.stat(has.file)])
  const mark = renderStateFile({
    version: params.version,
    sha256: params.sha256,
    bytes: stat?.bytes ?? 0,
    modifiedMs: stat?.modifiedMs ?? 0,
    links: has.links ?? before?.links ?? [],
    images: { ...before?.images, ...has.images },
  })
  await host.files.write(HOST_PATHS.installed, mark, 0o644)
}

/**
 * Returns the path of the requested k3s binary if the host has it, either staged for an upgrade or in use.
 * Otherwise null.
 */
const findInstalled = async (host: HostReader, context: Context): Promise<AbsolutePath | null> => {
  for (const path of new Set([await latestBinaryPath(host), k3sPrograms(host).binary]))
    if (await isRequestedBinary(host, path, context)) return path
  return null
}

const isUnstartedBinary = async (host: HostReader): Promise<boolean> =>
  !(await host.files.has(HOST_PATHS.started)) && host.files.has(k3sPrograms(host).binary)

/** Sets up a binary that is already on the host to be used at k3s's next start. */
const reuseBinary = async (
  host: HostWriter,
  context: Context,
  { found, target }: { readonly found: AbsolutePath; readonly target: AbsolutePath },
): Promise<void> => {
  if (!isExecutableFile(await host.files.stat(found))) await host.files.setMode(found, 0o755)
  await verifyRunnable(host, found, context.params.version)
  await writeInstallRecord(host, context, { file: found })
  if (found === k3sPrograms(host).binary) await host.files.remove(k3sPrograms(host).nextBinary)
  else if (found !== target) await host.files.rename(found, target)
}

/**
 * If the installed binary is the one that Drover last started, the new binary is staged next to it until the
 * planned restart. A reboot or crash then still starts the old version, so no node upgrades out of turn. A
 * binary that was deleted or replaced by hand is overwritten at once.
 */
const installBinary = async (host: HostWriter, context: Context): Promise<number> => {
  const { params } = context
  const { binary, nextBinary } = k3sPrograms(host)
  const isStaged = await reconcileStartedBinary(host, params)
  const target = isStaged ? nextBinary : binary
  if (isStaged && !isExecutableFile(await host.files.stat(binary))) await host.files.setMode(binary, 0o755)
  const found = await findInstalled(host, context)
  if (found !== null) {
    await reuseBinary(host, context, { found, target })
    return 0
  }
  const incoming = incomingBinary(host)
  context.reportProgress(`downloading k3s ${params.version}`)
  try {
    const bytes = await reuseOrFetch(host, context, { wanted: binaryFileOf(params), to: incoming })
    await host.files.setMode(incoming, 0o755)
    await verifyRunnable(host, incoming, params.version)
    if (isStaged || (await isUnstartedBinary(host)))
      await host.files.duplicate(binary, HOST_PATHS.previousBinary)
    if (!isStaged) await host.files.remove(nextBinary)
    // Write the install record before the rename. The host's state may be reported at any moment, and a k3s
    // binary without a record counts as not installed by Drover.
    await writeInstallRecord(host, context, { file: incoming })
    await host.files.rename(incoming, target)
    return bytes
  } finally {
    await host.files.remove(incoming).catch(() => undefined)
  }
}

const installImages = async (host: HostWriter, context: Context): Promise<number> => {
  let bytes = 0
  for (const image of await missingImages(host, context)) {
    context.reportProgress(`downloading ${image.name}`)
    const to = incomingImage(image.name)
    await host.files.makeFolder(HOST_PATHS.images, 0o755)
    try {
      bytes += await reuseOrFetch(host, context, { wanted: imageFileOf(image), to })
      await host.files.setMode(to, 0o644)
      await host.files.rename(to, imagePath(image.name))
    } finally {
      await host.files.remove(to).catch(() => undefined)
    }
  }
  return bytes
}

/**
 * Links kubectl, crictl and ctr to k3s unless the host already has a program of that name. Returns the links
 * that Drover owns.
 */
const makeLinks = async (host: HostWriter): Promise<string[]> => {
  const ours: string[] = []
  for (const path of k3sPrograms(host).links) {
    const target = await host.files.readLink(path)
    if (target === 'k3s' || target === k3sPrograms(host).binary) ours.push(path)
    else if ((await host.tools.which(path.slice(path.lastIndexOf('/') + 1))) === null) {
      await host.files.symlink('k3s', path)
      ours.push(path)
    }
  }
  return ours
}

/** Makes k3s unpack itself in advance, so that it starts faster. Errors are left for that start to report. */
const unpack = async (host: HostWriter, { params, reportProgress }: Context): Promise<void> => {
  const isUpgrade = (await latestBinaryPath(host)) === k3sPrograms(host).nextBinary
  if (!isUpgrade && (await host.files.has(K3S_CURRENT_LINK))) return removePreUnpackedK3s(host)
  reportProgress('unpacking k3s')
  if (isUpgrade) {
    await preUnpackK3s(host, params)
    // A preparation that is still writing there must not fail the upgrade.
    return removePreparedRelease(host).catch(() => undefined)
  }
  await labelNewDataFolder(host)
  await host.kube.kubectl(['version', '--client'], UNPACK_TIMEOUT_MS)
}

const apply = async (host: HostWriter, context: Context): Promise<{ bytes: number }> => {
  const { params } = context
  const bytes = (await installBinary(host, context)) + (await installImages(host, context))
  const links = await makeLinks(host)
  const images = Object.fromEntries(params.images.map((image) => [image.name, image.sha256]))
  await unpack(host, context)
  // Write the full install record last, because it marks the installation as complete.
  await writeInstallRecord(host, context, { file: await latestBinaryPath(host), links, images })
  return { bytes }
}

const verify: StepModule<'binary.install'>['verify'] = async (host, context, receipt) => {
  const reason = await findMissingPart(host, context)
  if (reason !== null) throw new DroverError('binary.hash', `after the installation: ${reason}`)
  const got = receipt as { bytes?: number } | null
  const bytes = got?.bytes ?? 0
  return { bytes, from: bytes > 0 ? context.params.origin : 'present' }
}

/** Installs the k3s binary and air-gap images, verified by hash. Starts nothing. */
export const binaryInstallStep: StepModule<'binary.install'> = {
  check,
  note,
  apply,
  verify,
  undo: async (host, { params }, notes) => {
    for (const path of [incomingBinary(host), ...params.images.map((image) => incomingImage(image.name))])
      await host.files.remove(path)
    await removePreUnpackedK3s(host)
    const saved = SavedFilesSchema.parse(notes)
    if (saved.folders.includes(K3S_UNPACK_DIR)) await host.files.removeTree(K3S_UNPACK_DIR)
    await restoreFiles(host, saved)
    const { binary } = k3sPrograms(host)
    if (await host.files.has(binary)) await labelK3sBinary(host, binary)
  },
}
