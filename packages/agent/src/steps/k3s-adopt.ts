import { DroverError, K3S, renderConfig, tokensContextOf, unitFileOf, unitOf } from '@drover/protocol'
import { fromText, sealSecret, toText, utf8 } from '@drover/protocol/node'
import { wantedFiles, type WantedFile } from '../core/k3s/files.ts'
import { renderMark } from '../core/k3s/marks.ts'
import { bareToken } from '../core/k3s/token.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { type AbsolutePath, absolutePath, below } from '../host/path.ts'
import { readAsides } from '../host/read/asides.ts'
import { K3S_SERVER, readDatastore } from '../host/read/datastore.ts'
import { AT, readClaim, readInstalled, readStarted, settingsDigest } from '../host/read/k3s-marks.ts'
import { type ClusterTokens, readClusterTokens } from '../host/read/tokens.ts'
import { unitIsUp } from '../host/read/unit-is-up.ts'
import { settingsObstacle } from './pieces/settings-obstacle.ts'
import { clearSources, keepSources, keptAt, sourcesOf } from './pieces/k3s-sources.ts'
import { AsideSchema, asideFolder, putBack, setAside } from './pieces/set-aside.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'k3s.adopt'>

/** The first server reads the tokens from its own disk. All other hosts get them from the order. */
const tokensFor = async (host: HostReader, { params, secrets }: Context): Promise<ClusterTokens> => {
  const own = params.role === 'server' ? await readClusterTokens(host) : null
  if (!params.tells)
    return {
      server: secrets['server-token'] ?? '',
      agent: secrets['agent-token'] ?? '',
      ca: params.ca ?? own?.ca ?? null,
    }
  if (own === null) throw new DroverError('k3s.adopt', `${K3S.data}/server/token is missing`)
  return own
}

const wanted = async (host: HostReader, context: Context): Promise<readonly WantedFile[]> => {
  const { role, claim, config, kept } = context.params
  const tokens = await tokensFor(host, context)
  const secrets = { 'server-token': tokens.server, 'agent-token': tokens.agent }
  const files = wantedFiles({ role, claim, config, secrets, ca: tokens.ca ?? undefined })
  return Object.keys(kept).length === 0
    ? files
    : [{ path: K3S.adopted, text: renderConfig(kept, ADOPTED), mode: 0o600 }, ...files]
}

const ADOPTED =
  '# What k3s ran with beside the spec when Drover took it over. This file is yours: k3s reads it after that of Drover.'

const ADOPTED_FILE = absolutePath(K3S.adopted)
const MARKS = [AT.installed, AT.started, AT.wasActive]

const isThere = async (host: HostReader, file: WantedFile): Promise<boolean> =>
  (await host.files.text(absolutePath(file.path))) === file.text

const missing = async (host: HostReader, context: Context): Promise<readonly WantedFile[]> => {
  const files = await wanted(host, context)
  const there = await Promise.all(files.map((file) => isThere(host, file)))
  return files.filter((_, index) => there[index] !== true)
}

/** Returns why a server's datastore or token doesn't match the cluster, or null. */
const againstServer = async (host: HostReader, { params, secrets }: Context): Promise<string | null> => {
  const { datastore, tells } = params
  const { sqlite, etcd } = await readDatastore(host)
  if (datastore === 'etcd' ? !etcd : !sqlite)
    return `there is no ${datastore} datastore under ${K3S.data}/server/db`
  const own = await readClusterTokens(host)
  if (own === null) return `${K3S.data}/server/token is missing`
  return tells || own.server === bareToken(secrets['server-token'] ?? '')
    ? null
    : 'its server token is another one than that of the first server'
}

/** Returns why the running k3s doesn't match the one in the plan, as far as the host can tell, or null. */
const againstK3s = async (host: HostReader, context: Context): Promise<string | null> => {
  const { role, sha256 } = context.params
  const name = unitOf(role)
  const unit = await host.units.state(name)
  if (!(await unitIsUp(host, role, unit))) return `${name}.service isn't running: it is ${unit.active}`
  const other = unitFileOf(role === 'server' ? 'agent' : 'server')
  if (await host.files.has(absolutePath(other)))
    return `${other} exists too, and isn't what runs: disable and delete it`
  if ((await host.files.sha256(AT.binary)) !== sha256)
    return `${K3S.binary} isn't the file that was there when the plan was made`
  const obstacle = await settingsObstacle(host, context.params)
  return obstacle ?? (role === 'agent' ? null : againstServer(host, context))
}

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const claim = await readClaim(host)
  if (claim === 'damaged') return blocked('order.claim', 'claim.json is damaged')
  if (claim !== null && claim.cluster !== context.params.claim.cluster)
    return blocked('order.claim', `this host belongs to cluster ${claim.cluster}`)
  if (claim !== null && (await readStarted(host)) !== null && (await missing(host, context)).length === 0)
    return { is: 'satisfied', said: "its settings are in Drover's files" }
  const against = await againstK3s(host, context)
  return against === null
    ? { is: 'needed', said: "its settings aren't in Drover's files yet" }
    : blocked('k3s.adopt', against)
}

const pathsOf = async (host: HostReader, context: Context): Promise<readonly AbsolutePath[]> => {
  const files = (await wanted(host, context)).map(({ path }) => absolutePath(path))
  const sources = await sourcesOf(host, context.params.role)
  return [...new Set([...files, ...sources, ...sources.map(keptAt), ADOPTED_FILE, ...MARKS])]
}

/** Records the existing binary as installed, so that upgrades replace it like one that Drover installed. */
const noteBinary = async (host: HostWriter, { params }: Context): Promise<void> => {
  const stat = await host.files.stat(AT.binary)
  const links: string[] = []
  for (const link of K3S.links)
    if ((await host.files.readLink(absolutePath(link))) === 'k3s') links.push(link)
  const { version, sha256 } = params
  const mark = {
    version,
    sha256,
    bytes: stat?.bytes ?? 0,
    modifiedMs: stat?.modifiedMs ?? 0,
    links,
    images: {},
  }
  await host.files.write(AT.installed, renderMark(mark), 0o644)
}

/** Records k3s as started with the new settings, since they equal the ones it is running with. */
const noteStart = async (host: HostWriter, { order, params }: Context): Promise<void> => {
  const { cursor } = await host.units.log(unitOf(params.role), '')
  const mark = {
    binary: params.sha256,
    settings: await settingsDigest(host, params.role),
    before: '',
    cursor,
    order: order.id,
    version: params.version,
  }
  await host.files.write(AT.wasActive, '', 0o644)
  await host.files.write(AT.started, renderMark(mark), 0o644)
}

/**
 * An adopted cluster counts its restores from the start. A later restore would take a `db.before-N` from
 * before a release for its own rollback copy, and delete the current data instead of setting it aside.
 */
const renameOldAsides = async (host: HostWriter, { order }: Context): Promise<void> => {
  for (const { name } of await readAsides(host, Infinity))
    await host.files.rename(below(K3S_SERVER, name), below(K3S_SERVER, `${name}.${order.id}`))
}

/**
 * Writes Drover's files before removing the old ones, so that k3s finds every setting if it starts in
 * between. The claim is written last.
 */
const apply = async (host: HostWriter, context: Context): Promise<{ changed: string[] }> => {
  const files = await missing(host, context)
  const { role, kept } = context.params
  await keepSources(host, role)
  if ((await readInstalled(host)) === null) await noteBinary(host, context)
  const claim = files.filter(({ path }) => path === AT.claim)
  for (const file of files.filter((one) => !claim.includes(one)))
    await host.files.write(absolutePath(file.path), file.text, file.mode)
  await clearSources(host, role)
  await renameOldAsides(host, context)
  // A file left by an earlier adoption would override the spec.
  if (Object.keys(kept).length === 0) await host.files.remove(ADOPTED_FILE)
  await host.units.reload()
  await noteStart(host, context)
  for (const file of claim) await host.files.write(absolutePath(file.path), file.text, file.mode)
  return { changed: files.map(({ path }) => path) }
}

const sealTokens = async (host: HostReader, context: Context): Promise<{ sealed?: string }> => {
  const { order, params } = context
  if (!params.tells) return {}
  const key = order.answerTo === null ? null : fromText(order.answerTo)
  if (key?.length !== 32)
    throw new DroverError('step.secret', 'the order has no key to encrypt the tokens with')
  const { server, agent } = await tokensFor(host, context)
  const text = utf8(JSON.stringify({ server, agent }))
  return { sealed: toText(await sealSecret(text, tokensContextOf(order), key)) }
}

const verify: StepModule<'k3s.adopt'>['verify'] = async (host, context, receipt) => {
  const [file] = await missing(host, context)
  if (file !== undefined) throw new DroverError('step.tool', `${file.path} isn't what Drover wrote`)
  const unit = await host.units.state(unitOf(context.params.role))
  if (unit.load !== 'loaded' || unit.stale)
    throw new DroverError('step.tool', `systemd reports the service as ${unit.stale ? 'stale' : unit.load}`)
  const changed = (receipt as { changed?: string[] } | null)?.changed ?? []
  return { changed, ...(await sealTokens(host, context)) }
}

/** Adopts a running k3s by moving its settings into Drover's files, without restarting it. */
export const k3sAdopt: StepModule<'k3s.adopt'> = {
  kind: 'k3s.adopt',
  check,
  note: async (host, context) => setAside(host, asideFolder(context.order), await pathsOf(host, context)),
  apply,
  verify,
  undo: async (host, _context, notes) => {
    await putBack(host, AsideSchema.parse(notes))
    await host.units.reload()
  },
}
