import { DroverError } from '@drover/protocol'
import {
  MAX_PACKAGE_NAME_LENGTH,
  MAX_REPORTED_PACKAGES,
  type OsUpdateResult,
} from '@drover/protocol/maintenance'
import { LIST_INSTALLED } from '../../core/linux/package-commands.ts'
import { changedPackages } from '../../core/linux/package-output.ts'
import { needsRebootAfterUpdate } from '../../core/linux/reboot-reasons.ts'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import {
  LAST_OS_UPDATE,
  readLastOsUpdate,
  readUpdatingManager,
  REBOOT_MARKER,
  REBOOT_MARKER_PACKAGES,
} from '../../host/read/packages.ts'
import { runUnconfined } from '../../host/transient-units.ts'
import { INSTALL_UPDATES } from './install-updates.ts'
import { blocked, type StepContext, type StepModule } from '../shared/step.ts'

type Context = StepContext<'packages.upgrade'>

const LOCK_LIMIT_MS = 10 * 60_000
/** Shorter than the step's timeout, so that the error can say that the package manager is still running. */
const RUN_LIMIT_MS = 55 * 60_000
const UNSUPPORTED_REASON = 'the host is image-based, or has neither apt nor dnf'
/**
 * Stores the request's ID and the packages from before the first attempt, so that a retry reports the updates
 * of all attempts.
 */
const PACKAGES_BEFORE = absolutePath('/var/lib/drover/os-update-before')

/**
 * Returns how long to wait for the package manager's lock. `closesAt` and `createdAt` both come from the
 * coordinator's clock, so the host's clock doesn't matter.
 */
const lockLimitOf = ({ order, params: { closesAt = Infinity } }: Context): number =>
  Math.min(LOCK_LIMIT_MS, closesAt - order.createdAt)

/**
 * Writes the reboot-required files that Ubuntu uses, because Debian and the dnf family don't record that
 * these updates need a reboot.
 */
const markRebootRequired = async ({ files }: HostWriter, updated: readonly string[]): Promise<void> => {
  const names = updated.filter(needsRebootAfterUpdate)
  if (names.length === 0) return
  const earlier = ((await files.text(REBOOT_MARKER_PACKAGES)) ?? '').split('\n').filter(Boolean)
  await files.write(REBOOT_MARKER_PACKAGES, `${[...new Set([...earlier, ...names])].join('\n')}\n`, 0o644)
  if (!(await files.has(REBOOT_MARKER))) await files.write(REBOOT_MARKER, '', 0o644)
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { request, install } = context.params
  const manager = await readUpdatingManager(host)
  if (manager === null) throw new DroverError('packages.unsupported', UNSUPPORTED_REASON)
  const listInstalled = (): Promise<string> => runUnconfined(host, LIST_INSTALLED[manager])
  const noted = await host.files.text(PACKAGES_BEFORE)
  const before = noted?.startsWith(`${request}\n`) === true ? noted : `${request}\n${await listInstalled()}`
  await host.files.write(PACKAGES_BEFORE, before, 0o600)
  const limits = { lockLimitMs: lockLimitOf(context), runLimitMs: RUN_LIMIT_MS }
  await INSTALL_UPDATES[manager]({ ...context, ...limits, host, install })
  const updated = changedPackages(before, await listInstalled())
  await markRebootRequired(host, updated)
  const result: OsUpdateResult = {
    request,
    at: context.order.createdAt,
    install,
    count: updated.length,
    packages: updated.slice(0, MAX_REPORTED_PACKAGES).map((name) => name.slice(0, MAX_PACKAGE_NAME_LENGTH)),
  }
  await host.files.write(LAST_OS_UPDATE, `${JSON.stringify(result)}\n`, 0o600)
  return null
}

/** Installs OS updates, once for each request. */
export const packagesUpgradeStep: StepModule<'packages.upgrade'> = {
  check: async (host, { params: { request } }) => {
    if ((await readLastOsUpdate(host))?.request === request)
      return { is: 'satisfied', message: 'the updates are installed' }
    return (await readUpdatingManager(host)) === null
      ? blocked('packages.unsupported', UNSUPPORTED_REASON)
      : { is: 'needed', message: "the updates aren't installed yet" }
  },
  apply,
  verify: async (host, { params: { request } }) => {
    const last = await readLastOsUpdate(host)
    if (last?.request === request) return last
    throw new DroverError('packages.upgrade', `${LAST_OS_UPDATE} doesn't record these updates`)
  },
  undo: 'irreversible',
}
