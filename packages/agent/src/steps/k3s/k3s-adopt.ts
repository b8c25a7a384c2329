import {
  canonicalJson,
  DroverError,
  K3S_LAYOUT,
  k3sUnitFileOf,
  k3sUnitOf,
  renderK3sConfig,
  type StepParams,
} from '@drover/protocol'
import { type DesiredFile, desiredK3sFiles } from '../../core/k3s/install/config-files.ts'
import { renderStateFile } from '../../core/k3s/install/markers.ts'
import { toShortToken } from '../../core/k3s/install/token.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { K3S_SERVER_FOLDER, readDatastoresOnDisk, readRollbackCopies } from '../../host/read/datastore.ts'
import {
  HOST_PATHS,
  k3sPrograms,
  k3sSettingsDigest,
  readClaimFile,
  readK3sInstallRecord,
  readK3sStartRecord,
} from '../../host/read/k3s-markers.ts'
import { type ClusterTokens, readClusterTokens } from '../../host/read/tokens.ts'
import { findExposedTokens } from '../../host/read/exposed-tokens.ts'
import { readUnreadEdits } from '../../host/read/unread-edits.ts'
import { isK3sUp } from '../../host/read/services.ts'
import {
  backUpOriginalConfig,
  clearOriginalConfig,
  filesForSpecFiles,
  listOriginalConfigFiles,
  originalBackupPath,
  readReportedSecrets,
} from '../files/adoption.ts'
import { saveFiles, undoUnitFiles } from '../shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { withFileHashes } from '../../host/read/changed-files.ts'
import { readServiceAfterAdoption, serviceOverrides } from '../../core/k3s/settings/service-changes.ts'
import { adoptedDropInOf, renderAdoptedDropIn } from '../../core/k3s/settings/adopted-drop-in.ts'
import { fileSourceOf, readRunningK3sSettings } from '../../host/read/k3s-settings.ts'
import { sealForCoordinator } from '../shared/seal-result.ts'

/**
 * Checks that k3s still runs with the settings that the approved adoption plan saw, and that nothing in its
 * service overrides the spec. Returns the problem, or null.
 */
export const checkAdoptionSettings = async (
  host: HostReader,
  { role, config, running }: StepParams<'k3s.adopt'>,
): Promise<string | null> => {
  const [override] = Object.entries(
    serviceOverrides(await readServiceAfterAdoption(fileSourceOf(host), role)),
  )
  if (override !== undefined) return `${override[1]} sets ${override[0]}, which would override the spec`
  // Skip the comparison if Drover's config is already there: after an interrupted attempt, k3s may have
  // restarted with it.
  if (running === undefined || (await host.files.has(HOST_PATHS.dropIn))) return null
  const now = await readRunningK3sSettings(host, role, String(config['node-name']))
  if (now === null) return null
  if (canonicalJson(now.flags) !== canonicalJson(running))
    return 'k3s was restarted with other settings since the plan was made'
  // An interrupted attempt may have written this file already.
  const edits = (await host.files.has(HOST_PATHS.adopted)) ? [] : await readUnreadEdits(host, role, now.flags)
  return edits.length === 0 ? null : `k3s hasn't read these edits of its config yet: ${edits.join(', ')}`
}

type Context = StepContext<'k3s.adopt'>

/**
 * Returns the cluster's tokens. The first server reads them from its own disk; every other host receives them
 * from the coordinator with this step.
 */
const tokensFor = async (host: HostReader, { params, secrets }: Context): Promise<ClusterTokens> => {
  const own = params.role === 'server' ? await readClusterTokens(host) : null
  if (!params.tells)
    return {
      server: secrets['server-token'] ?? '',
      agent: secrets['agent-token'] ?? '',
      ca: params.ca ?? own?.ca ?? null,
    }
  if (own === null) throw new DroverError('k3s.adopt', `${K3S_LAYOUT.data}/server/token is missing`)
  return own
}

const desiredFiles = async (host: HostReader, context: Context): Promise<readonly DesiredFile[]> => {
  const { role, claim, config, kept } = context.params
  const tokens = await tokensFor(host, context)
  const secrets = { 'server-token': tokens.server, 'agent-token': tokens.agent }
  const ownLines = await renderAdoptedDropIn(fileSourceOf(host), role)
  const files = [
    // Before the unit file that it is made from is replaced. Its variables may hold a proxy's password.
    ...(ownLines === null ? [] : [{ path: adoptedDropInOf(role), text: ownLines, mode: 0o600 }]),
    ...(await filesForSpecFiles(host, context)),
    ...withFileHashes(
      desiredK3sFiles({
        role,
        claim,
        config,
        secrets,
        ca: tokens.ca ?? undefined,
        programs: k3sPrograms(host),
      }),
    ),
  ]
  return Object.keys(kept).length === 0
    ? files
    : [{ path: K3S_LAYOUT.adopted, text: renderK3sConfig(kept, ADOPTED_HEADER), mode: 0o600 }, ...files]
}

const ADOPTED_HEADER =
  '# What k3s ran with beside the spec when Drover took it over. This file is yours: k3s reads it after that of Drover.'

const MARKER_FILES = [HOST_PATHS.installed, HOST_PATHS.started, HOST_PATHS.wasActive]

const isUpToDate = async (host: HostReader, file: DesiredFile): Promise<boolean> =>
  (await host.files.text(absolutePath(file.path))) === file.text

const outdatedFiles = async (host: HostReader, context: Context): Promise<readonly DesiredFile[]> => {
  const files = await desiredFiles(host, context)
  const there = await Promise.all(files.map((file) => isUpToDate(host, file)))
  return files.filter((_, index) => there[index] !== true)
}

/** Returns why a server's datastore or token doesn't match the cluster, or null. */
const checkServerData = async (host: HostReader, { params, secrets }: Context): Promise<string | null> => {
  const { datastore, tells } = params
  const { sqlite, etcd } = await readDatastoresOnDisk(host)
  if (datastore === 'etcd' ? !etcd : !sqlite)
    return `there is no ${datastore} datastore under ${K3S_LAYOUT.data}/server/db`
  const own = await readClusterTokens(host)
  if (own === null) return `${K3S_LAYOUT.data}/server/token is missing`
  return tells || own.server === toShortToken(secrets['server-token'] ?? '')
    ? null
    : 'its server token is another one than that of the first server'
}

/** Returns why the running k3s doesn't match the one in the plan, as far as the host can tell, or null. */
const checkRunningK3s = async (host: HostReader, context: Context): Promise<string | null> => {
  const { role, sha256 } = context.params
  const name = k3sUnitOf(role)
  const unit = await host.units.state(name)
  if (!(await isK3sUp(host, role, unit))) return `${name}.service isn't running: it is ${unit.active}`
  const other = k3sUnitFileOf(role === 'server' ? 'agent' : 'server')
  if (await host.files.has(absolutePath(other)))
    return `${other} exists too, and isn't what runs: disable and delete it`
  if ((await host.files.sha256(k3sPrograms(host).binary)) !== sha256)
    return `${k3sPrograms(host).binary} isn't the file that was there when the plan was made`
  const obstacle = await checkAdoptionSettings(host, context.params)
  return obstacle ?? (role === 'agent' ? null : checkServerData(host, context))
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const claim = await readClaimFile(host)
  if (claim === 'damaged') return blocked('order.claim', 'claim.json is damaged')
  if (claim !== null && claim.cluster !== context.params.claim.cluster)
    return blocked('order.claim', `this host belongs to cluster ${claim.cluster}`)
  if (
    claim !== null &&
    (await readK3sStartRecord(host)) !== null &&
    (await outdatedFiles(host, context)).length === 0
  )
    return { is: 'satisfied', message: "its settings are in Drover's files" }
  const blocker = await checkRunningK3s(host, context)
  return blocker === null
    ? { is: 'needed', message: "its settings aren't in Drover's files yet" }
    : blocked('k3s.adopt', blocker)
}

const pathsOf = async (host: HostReader, context: Context): Promise<readonly AbsolutePath[]> => {
  const files = (await desiredFiles(host, context)).map(({ path }) => absolutePath(path))
  const sources = await listOriginalConfigFiles(host, context.params.role)
  return [
    ...new Set([
      ...files,
      ...sources,
      ...sources.map(originalBackupPath),
      HOST_PATHS.adopted,
      ...MARKER_FILES,
    ]),
  ]
}

/** Records the existing binary as installed, so that upgrades replace it like one that Drover installed. */
const recordBinary = async (host: HostWriter, { params }: Context): Promise<void> => {
  const stat = await host.files.stat(k3sPrograms(host).binary)
  const links: string[] = []
  for (const link of k3sPrograms(host).links)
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
  await host.files.write(HOST_PATHS.installed, renderStateFile(mark), 0o644)
}

/**
 * Records k3s as started with Drover's settings, so that it needs no restart. They equal the ones that it is
 * running with.
 */
const recordStart = async (host: HostWriter, { order, params }: Context): Promise<void> => {
  const { cursor } = await host.units.log(k3sUnitOf(params.role), '')
  const mark = {
    binary: params.sha256,
    settings: await k3sSettingsDigest(host, params.role),
    before: '',
    cursor,
    order: order.id,
    version: params.version,
  }
  await host.files.write(HOST_PATHS.wasActive, '', 0o644)
  await host.files.write(HOST_PATHS.started, renderStateFile(mark), 0o644)
}

/**
 * Renames `db.before-N` rollback copies left from when Drover last managed this cluster. Adoption resets N,
 * so a later restore would think that it had already saved the current data, and delete it.
 */
const renameOldRollbackCopies = async (host: HostWriter, { order }: Context): Promise<void> => {
  for (const { name } of await readRollbackCopies(host, Infinity))
    await host.files.rename(
      joinPath(K3S_SERVER_FOLDER, name),
      joinPath(K3S_SERVER_FOLDER, `${name}.${order.id}`),
    )
}

/**
 * Writes Drover's files before removing the old ones, so that k3s finds every setting if it starts in
 * between. The host's cluster membership record (claim) is written last.
 */
const apply = async (host: HostWriter, context: Context): Promise<{ changed: string[] }> => {
  const files = await outdatedFiles(host, context)
  const { role, kept } = context.params
  await backUpOriginalConfig(host, role)
  if ((await readK3sInstallRecord(host)) === null) await recordBinary(host, context)
  const claim = files.filter(({ path }) => path === HOST_PATHS.claim)
  for (const file of files.filter((one) => !claim.includes(one)))
    await host.files.write(absolutePath(file.path), file.text, file.mode)
  await clearOriginalConfig(host, role)
  for (const path of await findExposedTokens(host, role, context.params.running ?? {}))
    await host.files.setMode(path, 0o600)
  await renameOldRollbackCopies(host, context)
  // If the spec covers every setting, delete the drop-in for extra settings. One left by an earlier adoption
  // would override the spec.
  if (Object.keys(kept).length === 0) await host.files.remove(HOST_PATHS.adopted)
  await host.units.reload()
  await recordStart(host, context)
  for (const file of claim) await host.files.write(absolutePath(file.path), file.text, file.mode)
  return { changed: files.map(({ path }) => path) }
}

const sealTokens = async (host: HostReader, context: Context): Promise<{ sealed?: string }> => {
  if (!context.params.tells) return {}
  const { server, agent } = await tokensFor(host, context)
  return { sealed: await sealForCoordinator(context.order, { server, agent }) }
}

const sealNamedSecrets = async (host: HostReader, context: Context): Promise<{ sealedSecrets?: string }> =>
  context.params.reports === undefined
    ? {}
    : { sealedSecrets: await sealForCoordinator(context.order, await readReportedSecrets(host, context)) }

const verify: StepModule<'k3s.adopt'>['verify'] = async (host, context, receipt) => {
  const [file] = await outdatedFiles(host, context)
  if (file !== undefined) throw new DroverError('step.tool', `${file.path} isn't what Drover wrote`)
  const unit = await host.units.state(k3sUnitOf(context.params.role))
  if (unit.load !== 'loaded' || unit.stale)
    throw new DroverError('step.tool', `systemd reports the service as ${unit.stale ? 'stale' : unit.load}`)
  const changed = (receipt as { changed?: string[] } | null)?.changed ?? []
  return { changed, ...(await sealTokens(host, context)), ...(await sealNamedSecrets(host, context)) }
}

/** Adopts a running k3s by moving its settings into Drover's files, without restarting it. */
export const k3sAdoptStep: StepModule<'k3s.adopt'> = {
  check,
  note: async (host, context) => saveFiles(host, context.order, await pathsOf(host, context)),
  apply,
  verify,
  undo: undoUnitFiles,
}
