import { type OrderId, type Role, unitOf } from '@drover/protocol'
import { isCurrent, type OnDisk, renderMark, type Revisions, type Started } from '../../core/k3s/marks.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import type { UnitState } from '../../host/units.ts'
import { AT, latestBinary, readInstalled, readOnDisk, readStarted } from '../../host/read/k3s-marks.ts'
import { readOwnPods } from '../../host/read/own-pods.ts'
import { takeUnpacked } from './unpack-ahead.ts'

/** Which unit is started, by which order, and with which revisions of what isn't on disk. */
export type Start = Revisions & { readonly role: Role; readonly order: OrderId }

/** True while the unit runs or is on its way. */
export const isRunning = (unit: UnitState): boolean =>
  unit.active === 'active' || unit.active === 'activating' || unit.active === 'reloading'

/** The version of the binary, as far as Drover installed it. */
const versionMark = async (host: HostReader): Promise<{ version?: string }> => {
  const installed = await readInstalled(host)
  return installed === null ? {} : { version: installed.version }
}

type Change = { readonly before: Started | null; readonly onDisk: OnDisk }

/** Where k3s goes to another version, the pods that are ready here: they are to be so afterwards too. */
const podsMark = async (
  host: HostReader,
  role: Role,
  { before, onDisk }: Change,
): Promise<Pick<Started, 'pods'>> => {
  if (before === null) return {}
  // Noted by an attempt that ended before systemd was told.
  if (before.before === onDisk.invocation && before.pods !== undefined) return { pods: before.pods }
  if (before.binary === onDisk.binary) return {}
  const pods = ((await readOwnPods(host, role)) ?? []).flatMap(({ uid, isReady }) => (isReady ? [uid] : []))
  return pods.length === 0 ? {} : { pods }
}

/** Puts an upgrade in its place: from now on k3s starts with it. */
const takeUpgrade = async (host: HostWriter, { binary }: OnDisk): Promise<void> => {
  if ((await latestBinary(host)) !== AT.nextBinary) return
  await takeUnpacked(host, binary ?? '')
  await host.files.rename(AT.nextBinary, AT.binary)
}

/**
 * Has systemd start (or restart) the unit, once: what is on disk and the present invocation are written down
 * first.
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
  // Who starts it for another reason leaves its certificates as they are.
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
