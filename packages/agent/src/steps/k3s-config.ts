import { DroverError, K3S, type Role, uninstallOf, unitFileOf, unitOf } from '@drover/protocol'
import { wantedFiles, type WantedFile } from '../core/k3s/files.ts'
import { renderMark } from '../core/k3s/marks.ts'
import { unitIsOurs } from '../core/k3s/unit.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { AT, readClaim, readInstalled, readStarted, settingsDigests } from '../host/read/k3s-marks.ts'
import { readPinned } from '../host/read/tokens.ts'
import { absolutePath } from '../host/path.ts'
import { hasRun } from './pieces/against-first.ts'
import { earlierTokens } from './pieces/earlier-tokens.ts'
import { AsideSchema, asideFolder, putBack, setAside } from './pieces/set-aside.ts'
import { proxyEnv } from './pieces/proxy-env.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'
import { whyKeepTokens } from './pieces/token-guard.ts'
import { forgetList } from './pieces/token-list.ts'
import { uncopied } from './pieces/uncopied.ts'

type Context = StepContext<'k3s.config'>

const wanted = async (host: HostReader, context: Context): Promise<readonly WantedFile[]> => [
  ...(await proxyEnv(host, context)),
  ...wantedFiles({
    ...context.params,
    secrets: context.secrets,
    earlier: await earlierTokens(host, context.secrets['server-token'] ?? ''),
  }),
]

const differs = async (host: HostReader, file: WantedFile): Promise<boolean> => {
  const path = absolutePath(file.path)
  const stat = await host.files.stat(path)
  return stat?.kind !== 'file' || stat.mode !== file.mode || (await host.files.text(path)) !== file.text
}

const differing = async (host: HostReader, context: Context): Promise<readonly WantedFile[]> => {
  const files = await wanted(host, context)
  const changed = await Promise.all(files.map((file) => differs(host, file)))
  return files.filter((_, index) => changed[index] === true)
}

const otherRole = (role: Role): Role => (role === 'server' ? 'agent' : 'server')

/** Returns the paths of a k3s that Drover didn't install, if any. */
const foreign = async (host: HostReader): Promise<readonly string[]> => {
  const found: string[] = []
  for (const path of [
    unitFileOf('server'),
    unitFileOf('agent'),
    K3S.killall,
    uninstallOf('server'),
    uninstallOf('agent'),
  ]) {
    const text = await host.files.text(absolutePath(path))
    if (text !== null && !unitIsOurs(text)) found.push(path)
  }
  if ((await readInstalled(host)) === null && (await host.files.has(AT.binary))) found.push(AT.binary)
  return found
}

/**
 * Returns why the order conflicts with the host's claim, or null. A host may only take over as first server
 * of an incarnation if it is already a member, because it then has the data and won't initialize a new
 * cluster.
 */
const contradiction = async (host: HostReader, { order, params }: Context): Promise<string | null> => {
  const claim = await readClaim(host)
  if (claim === 'damaged') return 'claim.json is damaged'
  if (claim === null) return null
  if (claim.cluster !== params.claim.cluster) return `this host belongs to cluster ${claim.cluster}`
  if (claim.incarnation > params.claim.incarnation)
    return `this host is on incarnation ${String(claim.incarnation)}, later than ${String(params.claim.incarnation)}`
  const isOther = claim.incarnation === params.claim.incarnation && claim.seed !== params.claim.seed
  return isOther && params.claim.seed === order.audience && !(await hasRun(host))
    ? `the first server of this incarnation is ${claim.seed}, and k3s has never run here`
    : null
}

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const traces = await foreign(host)
  if (traces.length > 0) return blocked('k3s.foreign', `not installed by Drover: ${traces.join(', ')}`)
  const against = await contradiction(host, context)
  if (against !== null) return blocked('order.claim', against)
  const other = unitFileOf(otherRole(context.params.role))
  if (await host.files.has(absolutePath(other)))
    return blocked('k3s.foreign', `this host has the other role: ${other} exists`)
  const kept = await whyKeepTokens(host, context)
  if (kept !== null) return blocked('k3s.token', kept)
  const harm = await uncopied(host, Object.keys(context.params.config))
  if (harm !== null) return blocked('k3s.uncopied', harm)
  const files = await differing(host, context)
  if (files.length > 0)
    return { is: 'needed', said: `to be written: ${files.map((file) => file.path).join(', ')}` }
  const unit = await host.units.state(unitOf(context.params.role))
  if (unit.stale || unit.load !== 'loaded')
    return { is: 'needed', said: "systemd hasn't read the new service file yet" }
  return { is: 'satisfied', said: 'all settings are up to date' }
}

/**
 * A k3s agent reads its token once and keeps looking for a server with the CA named in it. If it hasn't found
 * one yet, it is restarted to pick up the new token.
 */
const lookAgain = async (host: HostWriter, { params: { role } }: Context): Promise<void> => {
  if (role === 'agent' && (await host.units.state(unitOf(role))).active === 'activating')
    await host.units.restart(unitOf(role))
}

/**
 * A server that was started with an older token than the datastore's rejects its own token list from then on,
 * even with the right token. Once the list is deleted, it uses the datastore's.
 */
const forgetTokens = async (
  host: HostWriter,
  { params: { role } }: Context,
  files: readonly WantedFile[],
): Promise<void> => {
  const isOther = role === 'server' && files.some(({ path }) => path === K3S.serverToken)
  if (isOther && (await host.units.state(unitOf(role))).active === 'activating') await forgetList(host)
}

/**
 * Older Drover agents included labels and taints in the settings digest recorded at k3s's last start. Updates
 * that digest while it still matches, or k3s would appear to need a restart.
 */
const recount = async (host: HostWriter, { params: { role } }: Context): Promise<void> => {
  const started = await readStarted(host)
  const { settings, earlier } = await settingsDigests(host, role)
  if (started !== null && earlier.includes(started.settings) && started.settings !== settings)
    await host.files.write(AT.started, renderMark({ ...started, settings }), 0o644)
}

const apply = async (host: HostWriter, context: Context): Promise<{ changed: string[] }> => {
  await recount(host, context)
  const files = await differing(host, context)
  const pinned = await readPinned(host, context.params.role)
  for (const file of files) await host.files.write(absolutePath(file.path), file.text, file.mode)
  await forgetTokens(host, context, files)
  await host.units.reload()
  const isOther = files.some(({ path }) => path === K3S.agentToken)
  if (isOther && pinned !== null) await lookAgain(host, context)
  return { changed: files.map((file) => file.path) }
}

const verify: StepModule<'k3s.config'>['verify'] = async (host, context, receipt) => {
  const [file] = await differing(host, context)
  if (file !== undefined) throw new DroverError('step.tool', `${file.path} isn't what Drover wrote`)
  const unit = await host.units.state(unitOf(context.params.role))
  if (unit.load !== 'loaded' || unit.stale)
    throw new DroverError('step.tool', `systemd reports the service as ${unit.stale ? 'stale' : unit.load}`)
  return { changed: (receipt as { changed?: string[] } | null)?.changed ?? [] }
}

/** Writes the k3s config drop-in, token files, unit, scripts and the claim. Starts nothing. */
export const k3sConfig: StepModule<'k3s.config'> = {
  kind: 'k3s.config',
  check,
  note: async (host, context) =>
    setAside(
      host,
      asideFolder(context.order),
      (await wanted(host, context)).map((file) => absolutePath(file.path)),
    ),
  apply,
  verify,
  undo: async (host, _context, notes) => {
    await putBack(host, AsideSchema.parse(notes))
    await host.units.reload()
  },
}
