import { type OrderId, type Role, unitOf } from '@drover/protocol'
import { isCurrent, type OnDisk, renderMark, type Revisions, type Started } from '../../core/k3s/marks.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import type { UnitState } from '../../host/units.ts'
import { AT, latestBinary, readInstalled, readOnDisk, readStarted } from '../../host/read/k3s-marks.ts'
import { readOwnPods } from '../../host/read/own-pods.ts'
import { takeUnpacked } from './unpack-ahead.ts'

/** The role to start, the order that starts it, and the revisions of settings that aren't on disk. */
export type Start = Revisions & { readonly role: Role; readonly order: OrderId }

/** True if the unit is active, starting or reloading. */
export const isRunning = (unit: UnitState): boolean =>
  unit.active === 'active' || unit.active === 'activating' || unit.active === 'reloading'

/** The binary's version, if Drover installed it. */
const versionMark = async (host: HostReader): Promise<{ version?: string }> => {
  const installed = await readInstalled(host)
  return installed === null ? {} : { version: installed.version }
}

type Change = { readonly before: Started | null; readonly onDisk: OnDisk }

/** On a version change, lists the pods that are ready now, because they should be ready again afterwards. */
const podsMark = async (
  host: HostReader,
  role: Role,
  { before, onDisk }: Change,
): Promise<Pick<Started, 'pods'>> => {
  if (before === null) return {}
  // Recorded by an attempt that ended before it asked systemd to restart k3s.
  if (before.before === onDisk.invocation && before.pods !== undefined) return { pods: before.pods }
  if (before.binary === onDisk.binary) return {}
  const pods = ((await readOwnPods(host, role)) ?? []).flatMap(({ uid, isReady }) => (isReady ? [uid] : []))
  return pods.length === 0 ? {} : { pods }
}

/** Moves a staged binary into place, so that k3s starts with it from now on. */
const takeUpgrade = async (host: HostWriter, { binary }: OnDisk): Promise<void> => {
  if ((await latestBinary(host)) !== AT.nextBinary) return
  await takeUnpacked(host, binary ?? '')
  await host.files.rename(AT.nextBinary, AT.binary)
}

/**
 * Starts or restarts k3s unless it already runs with the current settings. The on-disk state and the current
 * invocation id are recorded first, so that a retry doesn't restart it twice.
 */
export const startOnce = async (host: HostWriter, start: Start): Promise<void> => {
  const { role, order, shared } = start
  const name = unitOf(role)
  const unit = await host.units.state(name)
  const onDisk = await readOnDisk(host, role)
  const before = await readStarted(host)
  if (isRunning(unit) && isCurrent(before, onDisk, start)) return
  await takeUpgrade(host, onDisk)
  const { cursor } = await host.units.log(name, '')
  // A start for any other reason keeps the certificate revision.
  const certificates = start.certificates ?? before?.certificates
  const mark = {
    binary: onDisk.binary ?? '',
    settings: onDisk.settings,
    before: unit.invocation,
    cursor,
    order,
    ...(await versionMark(host)),
    ...(await podsMark(host, role, { before, onDisk })),
    ...(shared === undefined ? {} : { shared }),
    ...(certificates === undefined ? {} : { certificates }),
  }
  await host.files.write(AT.started, renderMark(mark), 0o644)
  await host.units[isRunning(unit) ? 'restart' : 'start'](name)
}
