import { DROVER, DroverError, K3S, releaseFile, unitFileOf } from '@drover/protocol'
import { type Installed, renderMark } from '../core/k3s/marks.ts'
import { versionSaid } from '../core/k3s/release.ts'
import { unitIsOurs } from '../core/k3s/unit.ts'
import { MIB, tooLittleSpace } from '../core/space.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { AT, latestBinary, notedHash, readInstalled } from '../host/read/k3s-marks.ts'
import { type AbsolutePath, absolutePath, below } from '../host/path.ts'
import { fetchFile } from './pieces/fetch-file.ts'
import { AsideSchema, asideFolder, putBack, setAside } from './pieces/set-aside.ts'
import { CURRENT, dropUnpacked, unpackAhead, UNPACKED } from './pieces/unpack-ahead.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'binary.install'>

const MOST = { binary: 512 * MIB, image: 4096 * MIB } as const
const SPARE = 1024 * MIB
const INCOMING = absolutePath('/usr/local/bin/k3s-incoming')
const LINKS = K3S.links.map((path) => absolutePath(path))
const UNPACK_MS = 300_000
const PREVIOUS = absolutePath(`${DROVER.state}/previous/k3s`)

const imageAt = (name: string): AbsolutePath => below(AT.images, name)
const incomingImage = (name: string): AbsolutePath => below(AT.images, `.${name}.drover-incoming`)

/** Returns the paths of a k3s that Drover didn't install, if any. */
const foreign = async (host: HostReader, context: Context): Promise<readonly string[]> => {
  const found: string[] = []
  for (const role of ['server', 'agent'] as const) {
    const text = await host.files.text(absolutePath(unitFileOf(role)))
    if (text !== null && !unitIsOurs(text)) found.push(unitFileOf(role))
  }
  if ((await readInstalled(host)) !== null) return found
  const stat = await host.files.stat(AT.binary)
  if (stat === null || (await host.files.sha256(AT.binary)) === context.params.sha256) return found
  return [...found, AT.binary]
}

const missingImages = async (
  host: HostReader,
  context: Context,
): Promise<readonly Context['params']['images'][number][]> => {
  const hashes = await Promise.all(
    context.params.images.map((image) => host.files.sha256(imageAt(image.name))),
  )
  return context.params.images.filter((image, index) => hashes[index] !== image.sha256)
}

/**
 * Skips hashing a file that is unchanged since it was recorded with another hash. A file that seems to match
 * is always hashed.
 */
const isOrdered = async (host: HostReader, path: AbsolutePath, { params }: Context): Promise<boolean> =>
  (notedHash(await readInstalled(host), await host.files.stat(path)) ?? params.sha256) === params.sha256 &&
  (await host.files.sha256(path)) === params.sha256

const lacking = async (host: HostReader, context: Context): Promise<string | null> => {
  const { params } = context
  const path = await latestBinary(host)
  if (!(await isOrdered(host, path, context))) return `${path} isn't ${params.version}`
  const [image] = await missingImages(host, context)
  if (image !== undefined) return `${image.name} is missing`
  const installed = await readInstalled(host)
  if (installed === null || installed.sha256 !== params.sha256 || installed.version !== params.version)
    return "it isn't recorded as installed"
  const unnoted = params.images.find((one) => installed.images[one.name] !== one.sha256)
  return unnoted === undefined ? null : `${unnoted.name} isn't recorded as installed`
}

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const traces = await foreign(host, context)
  if (traces.length > 0) return blocked('k3s.foreign', `not installed by Drover: ${traces.join(', ')}`)
  const reason = await lacking(host, context)
  if (reason === null) return { is: 'satisfied', said: `${context.params.version} is installed` }
  for (const folder of [AT.binary, AT.images, AT.state]) {
    const space = tooLittleSpace(folder, { free: await host.files.freeBytes(folder), need: SPARE })
    if (space !== null) return blocked('step.space', space)
  }
  return { is: 'needed', said: reason }
}

const note: StepModule<'binary.install'>['note'] = (host, context) =>
  setAside(host, asideFolder(context.order), [
    AT.binary,
    AT.nextBinary,
    ...LINKS,
    AT.installed,
    PREVIOUS,
    CURRENT,
    ...context.params.images.map((image) => imageAt(image.name)),
  ])

/**
 * Runs the binary and checks that it reports the requested version, which also proves that it runs on this
 * machine.
 */
const proveRunnable = async (host: HostReader, path: AbsolutePath, version: string): Promise<void> => {
  const ran = await host.tools.askVersion(path)
  const said = ran.code === 0 ? versionSaid(ran.stdout) : null
  if (said === version) return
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
    said === null
      ? "the file doesn't run as k3s on this host"
      : `the file is k3s ${said} instead of ${version}`
  throw new DroverError('binary.unrunnable', message, { evidence })
}

/** Records what is installed or about to be. The file's size and mtime survive the rename. */
const writeMark = async (
  host: HostWriter,
  { params }: Context,
  has: { file: AbsolutePath; links?: string[]; images?: Installed['images'] },
): Promise<void> => {
  const [before, stat] = await Promise.all([readInstalled(host), host.files.stat(has.file)])
  const mark = renderMark({
    version: params.version,
    sha256: params.sha256,
    bytes: stat?.bytes ?? 0,
    modifiedMs: stat?.modifiedMs ?? 0,
    links: has.links ?? before?.links ?? [],
    images: { ...before?.images, ...has.images },
  })
  await host.files.write(AT.installed, mark, 0o644)
}

/**
 * Looks for the requested binary on the host: the most recently installed file, or the one it was going to
 * replace.
 */
const findInstalled = async (host: HostReader, context: Context): Promise<AbsolutePath | null> => {
  for (const path of new Set([await latestBinary(host), AT.binary]))
    if (await isOrdered(host, path, context)) return path
  return null
}

/**
 * If k3s has already been started, the new binary is staged until its planned restart. Until then systemd, a
 * reboot or a crash starts the old one, so that no node upgrades out of order.
 */
const placeFor = async (host: HostReader): Promise<AbsolutePath> =>
  (await host.files.has(AT.started)) ? AT.nextBinary : AT.binary

const installBinary = async (host: HostWriter, context: Context): Promise<number | null> => {
  const { params } = context
  const found = await findInstalled(host, context)
  if (found !== null) {
    await proveRunnable(host, found, params.version)
    await writeMark(host, context, { file: found })
    if (found === AT.binary) await host.files.remove(AT.nextBinary)
    return null
  }
  const wanted = { sha256: params.sha256, releaseName: releaseFile(params.arch), maxBytes: MOST.binary }
  context.say(`downloading k3s ${params.version}`)
  try {
    const bytes = await fetchFile(host, context, { wanted, to: INCOMING })
    await host.files.setMode(INCOMING, 0o755)
    await proveRunnable(host, INCOMING, params.version)
    if (await host.files.has(AT.binary)) await host.files.duplicate(AT.binary, PREVIOUS)
    // Write the record first: a k3s binary without one counts as foreign, and facts may be read between any
    // two changes.
    await writeMark(host, context, { file: INCOMING })
    await host.files.rename(INCOMING, await placeFor(host))
    return bytes
  } finally {
    await host.files.remove(INCOMING).catch(() => undefined)
  }
}

const installImages = async (host: HostWriter, context: Context): Promise<number> => {
  let bytes = 0
  for (const image of await missingImages(host, context)) {
    context.say(`downloading ${image.name}`)
    const to = incomingImage(image.name)
    await host.files.makeFolder(AT.images, 0o755)
    const wanted = { sha256: image.sha256, releaseName: image.name, maxBytes: MOST.image }
    try {
      bytes += await fetchFile(host, context, { wanted, to })
      await host.files.setMode(to, 0o644)
      await host.files.rename(to, imageAt(image.name))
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
  for (const path of LINKS) {
    const target = await host.files.readLink(path)
    if (target === 'k3s' || target === K3S.binary) ours.push(path)
    else if ((await host.tools.which(path.slice(path.lastIndexOf('/') + 1))) === null) {
      await host.files.symlink('k3s', path)
      ours.push(path)
    }
  }
  return ours
}

/** Makes k3s unpack itself in advance, so that it starts faster. Errors are left for that start to report. */
const unpack = async (host: HostWriter, { params, say }: Context): Promise<void> => {
  const isUpgrade = (await latestBinary(host)) === AT.nextBinary
  if (!isUpgrade && (await host.files.has(CURRENT))) return dropUnpacked(host)
  say('k3s is unpacking itself')
  if (isUpgrade) await unpackAhead(host, params.sha256)
  else await host.kube.kubectl(['version', '--client'], UNPACK_MS)
}

const apply = async (host: HostWriter, context: Context): Promise<{ bytes: number; fetched: boolean }> => {
  const { params } = context
  const binary = await installBinary(host, context)
  const bytes = await installImages(host, context)
  const links = await makeLinks(host)
  const images = Object.fromEntries(params.images.map((image) => [image.name, image.sha256]))
  await unpack(host, context)
  // Written last, so that its presence means that the installation is complete.
  await writeMark(host, context, { file: await latestBinary(host), links, images })
  return { bytes: (binary ?? 0) + bytes, fetched: binary !== null || bytes > 0 }
}

const verify: StepModule<'binary.install'>['verify'] = async (host, context, receipt) => {
  const reason = await lacking(host, context)
  if (reason !== null) throw new DroverError('binary.hash', `after the installation: ${reason}`)
  const got = receipt as { bytes?: number; fetched?: boolean } | null
  const bytes = got?.bytes ?? 0
  return { bytes, from: got?.fetched === true ? context.params.origin : 'present' }
}

/** Installs the k3s binary and air-gap images, verified by hash. Starts nothing. */
export const binaryInstall: StepModule<'binary.install'> = {
  kind: 'binary.install',
  check,
  note,
  apply,
  verify,
  undo: async (host, { params }, notes) => {
    for (const path of [INCOMING, ...params.images.map((image) => incomingImage(image.name))])
      await host.files.remove(path)
    await dropUnpacked(host)
    const aside = AsideSchema.parse(notes)
    if (aside.folders.includes(UNPACKED)) await host.files.removeTree(UNPACKED)
    await putBack(host, aside)
  },
}
