import { k3sUnitOf, type Role } from '@drover/protocol'
import {
  type InstalledK3sState,
  isRunningK3sUpToDate,
  type K3sStartRecord,
  renderStateFile,
  type RequiredK3sRevisions,
} from '../../core/k3s/install/markers.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { isUnitRunning } from '../../host/units.ts'
import {
  HOST_PATHS,
  k3sPrograms,
  latestBinaryPath,
  readInstalledK3sState,
  readK3sInstallRecord,
  readK3sStartRecord,
  recordedBinaryHash,
} from '../../host/read/k3s-markers.ts'
import { readLocalPods } from '../../host/read/kubelet.ts'
import { readPackagedDeployments } from '../../host/read/packaged-deployments.ts'
import { activatePreUnpackedK3s } from './pre-unpack.ts'
import { labelK3sService } from './selinux-labels.ts'
import { mayHaveRunBinary } from '../../host/read/k3s-binary.ts'

/**
 * The k3s role to start and the id of the step order. The revision numbers force a restart for changes that
 * aren't in k3s's config files, such as renewed certificates.
 */
export type K3sStartOptions = RequiredK3sRevisions & {
  readonly role: Role
  readonly order: string
  readonly keepsBinary?: true | undefined
}

/** Returns the binary and settings that k3s is to run with. With `keepsBinary`, a staged binary doesn't count. */
export const readStateToStart = async (
  host: HostReader,
  { role, keepsBinary }: Pick<K3sStartOptions, 'role' | 'keepsBinary'>,
): Promise<InstalledK3sState> => {
  const onDisk = await readInstalledK3sState(host, role)
  return keepsBinary === true ? { ...onDisk, binary: await readActiveBinaryHash(host) } : onDisk
}

/** The version of the binary that is started, if Drover installed it. */
const versionToStart = async (
  host: HostReader,
  { keepsBinary }: K3sStartOptions,
): Promise<{ version?: string }> => {
  const { version } = (await (keepsBinary === true ? readK3sStartRecord : readK3sInstallRecord)(host)) ?? {}
  return version === undefined ? {} : { version }
}

type Change = { readonly before: K3sStartRecord | null; readonly onDisk: InstalledK3sState }

type ReadyWorkloads = Pick<K3sStartRecord, 'pods' | 'deployments'>

const toReadyWorkloads = (
  pods: readonly string[] = [],
  deployments: readonly string[] = [],
): ReadyWorkloads => ({
  ...(pods.length === 0 ? {} : { pods: [...pods] }),
  ...(deployments.length === 0 ? {} : { deployments: [...deployments] }),
})

/**
 * On a version change, lists the pods that are ready and the packaged Deployments that are available now,
 * because they should be so again afterwards.
 */
const readyBeforeUpgrade = async (
  host: HostReader,
  role: Role,
  { before, onDisk }: Change,
): Promise<ReadyWorkloads> => {
  if (before === null) return {}
  // Reuse the lists saved by an earlier attempt that was interrupted before it restarted k3s.
  if (before.before === onDisk.invocation && before.binary === onDisk.binary)
    return toReadyWorkloads(before.pods, before.deployments)
  if (before.binary === onDisk.binary) return {}
  const pods = (await readLocalPods(host, role)) ?? []
  const deployments = role === 'server' ? await readPackagedDeployments(host) : null
  return toReadyWorkloads(
    pods.flatMap(({ uid, isReady }) => (isReady ? [uid] : [])),
    deployments?.flatMap(({ name, problem }) => (problem === null ? [name] : [])),
  )
}

/**
 * Returns the cursor from which the k3s log concerns an order. If the order found k3s already starting, older
 * errors don't count: the operator may have fixed their cause, and one that remains is logged again.
 */
export const logCursorOfOrder = async (host: HostReader, role: Role, order: string): Promise<string> => {
  const started = await readK3sStartRecord(host)
  return started?.order === order ? started.cursor : (await host.units.log(k3sUnitOf(role), '')).cursor
}

/** Moves a staged binary into place, so that k3s starts with it from now on. */
const activateStagedBinary = async (
  host: HostWriter,
  { keepsBinary }: K3sStartOptions,
  { binary }: InstalledK3sState,
): Promise<void> => {
  if (keepsBinary === true || (await latestBinaryPath(host)) !== k3sPrograms(host).nextBinary) return
  await activatePreUnpackedK3s(host, binary ?? '')
  await host.files.rename(k3sPrograms(host).nextBinary, k3sPrograms(host).binary)
}

/**
 * Starts or restarts k3s unless it already runs with the current settings. The on-disk state and the current
 * invocation id are recorded first, so that a retry doesn't restart it twice.
 */
export const startK3sIfNeeded = async (host: HostWriter, start: K3sStartOptions): Promise<void> => {
  const { role, order, shared } = start
  const name = k3sUnitOf(role)
  const unit = await host.units.state(name)
  const onDisk = await readStateToStart(host, start)
  const before = await readK3sStartRecord(host)
  if (isUnitRunning(unit) && isRunningK3sUpToDate(before, onDisk, start)) return
  await activateStagedBinary(host, start, onDisk)
  await labelK3sService(host, role)
  const { cursor } = await host.units.log(name, '')
  // Keep the recorded certificate revision unless this start renews the certificates.
  const certificates = start.certificates ?? before?.certificates
  const record = {
    binary: onDisk.binary ?? '',
    settings: onDisk.settings,
    before: unit.invocation,
    cursor,
    order,
    ...(await versionToStart(host, start)),
    ...(await readyBeforeUpgrade(host, role, { before, onDisk })),
    ...(shared === undefined ? {} : { shared }),
    ...(certificates === undefined ? {} : { certificates }),
  }
  await host.files.write(HOST_PATHS.started, renderStateFile(record), 0o644)
  // systemd refuses to start a unit that has hit its start limit.
  if (unit.active === 'failed') await host.units.resetFailed(name)
  await host.units[isUnitRunning(unit) ? 'restart' : 'start'](name)
}

/** Matches no binary and no settings, so k3s counts as outdated until Drover starts it again. */
const UNKNOWN_HASH = '0'.repeat(64)

const writeStartRecord = (host: HostWriter, record: K3sStartRecord): Promise<void> =>
  host.files.write(HOST_PATHS.started, renderStateFile(record), 0o644)

/** Records that k3s may be running with files that Drover didn't write, before those are overwritten. */
export const markSettingsUnknown = async (host: HostWriter): Promise<void> => {
  const started = await readK3sStartRecord(host)
  if (started !== null && started.settings !== UNKNOWN_HASH)
    await writeStartRecord(host, { ...started, settings: UNKNOWN_HASH })
}

const readActiveBinaryHash = async (host: HostReader): Promise<string | null> =>
  recordedBinaryHash(await readK3sInstallRecord(host), await host.files.stat(k3sPrograms(host).binary)) ??
  host.files.sha256(k3sPrograms(host).binary)

/**
 * Returns true if the k3s binary is the one that Drover last started. If it was deleted or replaced, records
 * that k3s may be running another one. If it was replaced with the wanted release, k3s has been upgraded by
 * hand, and that version is recorded.
 */
export const reconcileStartedBinary = async (
  host: HostWriter,
  wanted: { readonly version: string; readonly sha256: string },
): Promise<boolean> => {
  const started = await readK3sStartRecord(host)
  if (started === null || started.binary === UNKNOWN_HASH) return false
  const hash = await readActiveBinaryHash(host)
  if (hash === started.binary) return true
  const hasRun = hash === wanted.sha256 && (await mayHaveRunBinary(host))
  await writeStartRecord(host, {
    ...started,
    binary: UNKNOWN_HASH,
    ...(hasRun ? { version: wanted.version } : {}),
  })
  return false
}

/**
 * Stops a k3s unit without waiting for its stop timeout, which a frozen k3s would use up. Only k3s itself is
 * killed; containers keep running, and are resumed if they were frozen with it. The signals fail harmlessly
 * if k3s has already exited, as does `thaw` on an older systemd.
 */
export const killK3s = async (host: HostWriter, unit: string): Promise<void> => {
  const service = `${unit}.service`
  await host.tools.change('systemctl', ['thaw', service])
  await host.tools.change('systemctl', ['kill', '--kill-who=main', '--signal=SIGKILL', service])
  await host.tools.change('systemctl', ['kill', '--signal=SIGCONT', service])
  await host.units.stop(unit)
}
