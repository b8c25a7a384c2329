import { type Role, k3sUnitOf } from '@drover/protocol'
import {
  isRunningK3sUpToDate,
  type InstalledK3sState,
  renderStateFile,
  type RequiredK3sRevisions,
  type K3sStartRecord,
} from '../../core/k3s/install/markers.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { isUnitRunning } from '../../host/units.ts'
import {
  HOST_PATHS,
  latestBinaryPath,
  readK3sInstallRecord,
  readInstalledK3sState,
  readK3sStartRecord,
} from '../../host/read/k3s-markers.ts'
import { readLocalPods } from '../../host/read/local-pods.ts'
import { readPackagedDeployments } from '../../host/read/packaged-deployments.ts'
import { activatePreUnpackedK3s } from './pre-unpack.ts'
import { labelK3sService } from './selinux-labels.ts'
import { k3sPrograms } from '../../host/read/k3s-programs.ts'

/**
 * The k3s role to start and the id of the step order. The revision numbers force a restart for changes that
 * aren't in k3s's config files, such as renewed certificates.
 */
export type K3sStartOptions = RequiredK3sRevisions & { readonly role: Role; readonly order: string }

/** The binary's version, if Drover installed it. */
const installedVersion = async (host: HostReader): Promise<{ version?: string }> => {
  const installed = await readK3sInstallRecord(host)
  return installed === null ? {} : { version: installed.version }
}

type Change = { readonly before: K3sStartRecord | null; readonly onDisk: InstalledK3sState }

type ReadyWorkloads = Pick<K3sStartRecord, 'pods' | 'deployments'>

const listed = (pods: readonly string[] = [], deployments: readonly string[] = []): ReadyWorkloads => ({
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
    return listed(before.pods, before.deployments)
  if (before.binary === onDisk.binary) return {}
  const pods = (await readLocalPods(host, role)) ?? []
  const deployments = role === 'server' ? await readPackagedDeployments(host) : null
  return listed(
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
const activateStagedBinary = async (host: HostWriter, { binary }: InstalledK3sState): Promise<void> => {
  if ((await latestBinaryPath(host)) !== k3sPrograms(host).nextBinary) return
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
  const onDisk = await readInstalledK3sState(host, role)
  const before = await readK3sStartRecord(host)
  if (isUnitRunning(unit) && isRunningK3sUpToDate(before, onDisk, start)) return
  await activateStagedBinary(host, onDisk)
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
    ...(await installedVersion(host)),
    ...(await readyBeforeUpgrade(host, role, { before, onDisk })),
    ...(shared === undefined ? {} : { shared }),
    ...(certificates === undefined ? {} : { certificates }),
  }
  await host.files.write(HOST_PATHS.started, renderStateFile(record), 0o644)
  // systemd refuses to start a unit that has hit its start limit.
  if (unit.active === 'failed') await host.units.resetFailed(name)
  await host.units[isUnitRunning(unit) ? 'restart' : 'start'](name)
}
