import { DroverError, K3S_LAYOUT, k3sUnitFileOf, k3sUnitOf, type Role } from '@drover/protocol'
import { type DesiredFile, desiredK3sFiles, renderProxyEnv } from '../../core/k3s/install/config-files.ts'
import { renderStateFile } from '../../core/k3s/install/markers.ts'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import {
  HOST_PATHS,
  k3sPrograms,
  k3sSettingsDigests,
  readClaimFile,
  readK3sStartRecord,
} from '../../host/read/k3s-markers.ts'
import { readPinnedCaHash } from '../../host/read/tokens.ts'
import { absolutePath } from '../../host/path.ts'
import { checkUnplannedEtcdMigration, hasK3sRun } from '../preconditions/datastore.ts'
import { earlierTokenFingerprints, removeTokenList } from './token-list.ts'
import { saveFiles, undoUnitFiles } from '../shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { checkTokenOverwrite } from '../preconditions/token-guard.ts'
import { saveWorkingSettings } from './working-settings.ts'
import {
  isDroversInstallation,
  readChangedFiles,
  readFileHashes,
  withFileHashes,
} from '../../host/read/changed-files.ts'
import { keepTraefikCrds } from './keep-traefik-crds.ts'
import { markSettingsUnknown } from './start-k3s.ts'
import { FILE_RECORD_PATH } from '../../host/read/spec-files.ts'
import { checkFileDestinations } from '../files/check-destinations.ts'
import { outdatedSpecFiles, prepareSpecFiles, specFilePaths, syncSpecFiles } from '../files/sync-files.ts'
import { kubeletConfigCopyOf } from '../files/working-files.ts'
import { findForeignUnitsAndScripts, hasUnrecordedBinary } from '../preconditions/foreign-files.ts'

type Context = StepContext<'k3s.config'>

/**
 * Returns the environment file that passes the host's proxies to k3s's containerd. Returns none if there
 * never were proxies, or if Drover didn't write the existing file.
 */
const desiredProxyEnvFiles = async (
  host: HostReader,
  { params: { role, config }, settings: { proxies } }: StepContext<'k3s.config'>,
): Promise<readonly DesiredFile[]> => {
  const path = `${k3sUnitFileOf(role)}.env`
  const existing = await host.files.text(absolutePath(path))
  const hasProxy = proxies !== undefined && `${proxies.http}${proxies.https}` !== ''
  const isOurs = hasDroverHeader(existing ?? '') || (await readFileHashes(host))[path] !== undefined
  if (!isOurs && (existing !== null || !hasProxy)) return []
  return [{ path, text: renderProxyEnv(proxies ?? { http: '', https: '', except: '' }, config), mode: 0o600 }]
}

const desiredFiles = async (host: HostReader, context: Context): Promise<readonly DesiredFile[]> =>
  withFileHashes([
    ...(await desiredProxyEnvFiles(host, context)),
    ...desiredK3sFiles({
      ...context.params,
      programs: k3sPrograms(host),
      secrets: context.secrets,
      earlier: await earlierTokenFingerprints(host, context.secrets['server-token'] ?? ''),
    }),
  ])

const differs = async (host: HostReader, file: DesiredFile): Promise<boolean> => {
  const path = absolutePath(file.path)
  const stat = await host.files.stat(path)
  return stat?.kind !== 'file' || stat.mode !== file.mode || (await host.files.text(path)) !== file.text
}

const outdatedFiles = async (host: HostReader, context: Context): Promise<readonly DesiredFile[]> => {
  const files = await desiredFiles(host, context)
  const changed = await Promise.all(files.map((file) => differs(host, file)))
  return files.filter((_, index) => changed[index] === true)
}

const outdatedPaths = async (host: HostReader, context: Context): Promise<readonly string[]> => [
  ...(await outdatedSpecFiles(host, context)),
  ...(await outdatedFiles(host, context)).map(({ path }) => path),
]

const otherRole = (role: Role): Role => (role === 'server' ? 'agent' : 'server')

/** Returns the paths of a k3s that Drover didn't install, if any. */
const findForeignFiles = async (host: HostReader): Promise<readonly string[]> => {
  const { binary, killall, uninstall } = k3sPrograms(host)
  const found = await findForeignUnitsAndScripts(host, [killall, ...Object.values(uninstall)])
  return (await hasUnrecordedBinary(host)) ? [...found, binary] : found
}

/**
 * Returns why the step conflicts with the host's cluster membership record (claim), or null. This host may
 * only take over as the first server if k3s has already run on it. Otherwise it has no data and would
 * initialize a new cluster.
 */
const claimConflict = async (host: HostReader, { order, params }: Context): Promise<string | null> => {
  const claim = await readClaimFile(host)
  if (claim === 'damaged') return 'claim.json is damaged'
  if (claim === null) return null
  if (claim.cluster !== params.claim.cluster) return `this host belongs to cluster ${claim.cluster}`
  if (claim.incarnation > params.claim.incarnation)
    return `this host has generation ${String(claim.incarnation)} of the cluster data, which is newer than generation ${String(params.claim.incarnation)}`
  const isOther = claim.incarnation === params.claim.incarnation && claim.seed !== params.claim.seed
  return isOther && params.claim.seed === order.audience && !(await hasK3sRun(host))
    ? `the first server of this cluster is ${claim.seed}, and k3s has never run here`
    : null
}

const findBlocker = async (host: HostReader, context: Context): Promise<StepCheckResult | null> => {
  const traces = (await isDroversInstallation(host)) ? [] : await findForeignFiles(host)
  if (traces.length > 0) return blocked('k3s.foreign', `not installed by Drover: ${traces.join(', ')}`)
  const conflict = await claimConflict(host, context)
  if (conflict !== null) return blocked('order.claim', conflict)
  const other = k3sUnitFileOf(otherRole(context.params.role))
  if (await host.files.has(absolutePath(other)))
    return blocked('k3s.foreign', `this host has the other role: ${other} exists`)
  const tokenBlocker = await checkTokenOverwrite(host, context)
  if (tokenBlocker !== null) return blocked('k3s.token', tokenBlocker)
  const backupBlocker = await checkUnplannedEtcdMigration(host, Object.keys(context.params.config))
  if (backupBlocker !== null) return blocked('k3s.uncopied', backupBlocker)
  const fileBlocker = await checkFileDestinations(host, context)
  return fileBlocker === null ? null : blocked('k3s.file', fileBlocker)
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const blocker = await findBlocker(host, context)
  if (blocker !== null) return blocker
  const paths = await outdatedPaths(host, context)
  if (paths.length > 0) return { is: 'needed', message: `to be written: ${paths.slice(0, 12).join(', ')}` }
  const unit = await host.units.state(k3sUnitOf(context.params.role))
  if (unit.stale || unit.load !== 'loaded')
    return { is: 'needed', message: "systemd hasn't read the new service file yet" }
  return { is: 'satisfied', message: 'all settings are up to date' }
}

/**
 * Restarts a k3s agent that is still trying to join, so that it picks up the new token. It reads its token
 * only once, and would keep looking for a server with the CA in the old one.
 */
const restartJoiningAgent = async (host: HostWriter, { params: { role } }: Context): Promise<void> => {
  if (role === 'agent' && (await host.units.state(k3sUnitOf(role))).active === 'activating')
    await host.units.restart(k3sUnitOf(role))
}

/**
 * Deletes k3s's local token list (cred/passwd) if the server token changes while k3s is still starting. After
 * a start with an outdated token, k3s rejects that list even with the right token. Without it, k3s loads the
 * list from the datastore.
 */
const resetStaleTokenList = async (
  host: HostWriter,
  { params: { role } }: Context,
  files: readonly DesiredFile[],
): Promise<void> => {
  const isOther = role === 'server' && files.some(({ path }) => path === K3S_LAYOUT.serverToken)
  if (isOther && (await host.units.state(k3sUnitOf(role))).active === 'activating')
    await removeTokenList(host)
}

/**
 * Updates the settings hash that an older Drover agent recorded at k3s's last start, if the settings are
 * unchanged. The old hash included labels and taints, so k3s would wrongly appear to need a restart.
 */
const migrateSettingsDigest = async (host: HostWriter, { params: { role } }: Context): Promise<void> => {
  const started = await readK3sStartRecord(host)
  const { settings, earlier } = await k3sSettingsDigests(host, role)
  if (started !== null && earlier.includes(started.settings) && started.settings !== settings)
    await host.files.write(HOST_PATHS.started, renderStateFile({ ...started, settings }), 0o644)
}

const apply = async (host: HostWriter, context: Context): Promise<{ changed: string[] }> => {
  const prepared = await prepareSpecFiles(host, context)
  await keepTraefikCrds(host, context.params)
  const changed = await readChangedFiles(host, context.params.role)
  if (changed.length > 0) await markSettingsUnknown(host)
  await migrateSettingsDigest(host, context)
  await saveWorkingSettings(host, context.params.role, [
    ...(await specFilePaths(host, context)),
    ...kubeletConfigCopyOf(context.params.config),
  ])
  const synced = await syncSpecFiles(host, prepared)
  const files = await outdatedFiles(host, context)
  const pinned = await readPinnedCaHash(host, context.params.role)
  for (const file of files) await host.files.write(absolutePath(file.path), file.text, file.mode)
  await resetStaleTokenList(host, context, files)
  await host.units.reload()
  const isOther = files.some(({ path }) => path === K3S_LAYOUT.agentToken)
  if (isOther && pinned !== null) await restartJoiningAgent(host, context)
  return { changed: [...synced, ...files.map((file) => file.path)] }
}

const verify: StepModule<'k3s.config'>['verify'] = async (host, context, receipt) => {
  const [path] = await outdatedPaths(host, context)
  if (path !== undefined) throw new DroverError('step.tool', `${path} isn't what Drover wrote`)
  const unit = await host.units.state(k3sUnitOf(context.params.role))
  if (unit.load !== 'loaded' || unit.stale)
    throw new DroverError('step.tool', `systemd reports the service as ${unit.stale ? 'stale' : unit.load}`)
  return { changed: (receipt as { changed?: string[] } | null)?.changed ?? [] }
}

/**
 * Writes the k3s config drop-in, token files, the spec's files, unit, scripts and the host's cluster
 * membership record (claim). Starts nothing.
 */
export const k3sConfigStep: StepModule<'k3s.config'> = {
  check,
  note: async (host, context) =>
    saveFiles(host, context.order, [
      ...(await specFilePaths(host, context)),
      FILE_RECORD_PATH,
      ...(await desiredFiles(host, context)).map((file) => absolutePath(file.path)),
    ]),
  apply,
  verify,
  undo: undoUnitFiles,
}
