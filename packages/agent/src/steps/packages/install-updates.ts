import { DroverError, type ErrorCode } from '@drover/protocol'
import type { OsUpdateScope } from '@drover/protocol/maintenance'
import {
  APT_MARK,
  APT_POLICY,
  aptUpgradeCommand,
  CONFIGURE_PENDING,
  dnfUpgradeCommand,
  FIX_DEPENDENCIES,
  type PackageCommand,
  REFRESH_SOURCES,
  SIMULATE_APT_UPGRADE,
  type UpdatingManager,
} from '../../core/linux/package-commands.ts'
import {
  isKernelOrFirmware,
  parseAptUpgrades,
  parseFailureCause,
  parsePackagesNewerIn,
  parseSecuritySources,
  parseVendorSources,
} from '../../core/linux/package-output.ts'
import type { HostWriter } from '../../host/host.ts'
import { runUnconfined } from '../../host/transient-units.ts'
import { type PackageRun, runPackageCommand } from './run-package-command.ts'

type Update = PackageRun & { readonly host: HostWriter; readonly install: OsUpdateScope }

/** How many packages one `apt-cache policy` covers, so that its output stays within the cap of 256 KiB. */
const POLICY_BATCH = 100

/**
 * Runs a command, and throws `code` if it fails. If `code` is null, it only throws when another process holds
 * the package manager's lock.
 */
const runOrThrow = async (update: Update, wanted: PackageCommand, code: ErrorCode | null): Promise<void> => {
  const { isOk, output, holder } = await runPackageCommand(update.host, update, wanted)
  const evidence = output.slice(-40).join('\n')
  if (holder !== undefined)
    throw new DroverError('packages.locked', `${holder} still holds the package manager's lock`, { evidence })
  if (!isOk && code !== null)
    throw new DroverError(code, `${wanted.title} failed: ${parseFailureCause(output)}`, { evidence })
}

const selectSecurityUpdates = async (
  host: HostWriter,
  packages: readonly string[],
): Promise<readonly string[]> => {
  const overview = await runUnconfined(host, APT_POLICY)
  const sources = parseSecuritySources(overview)
  if (sources.size === 0)
    throw new DroverError(
      'packages.sources',
      "none of apt's sources is a security suite: add the distribution's, or install all updates",
    )
  const selected: string[] = []
  for (let at = 0; at < packages.length; at += POLICY_BATCH) {
    const policy = await runUnconfined(host, [...APT_POLICY, ...packages.slice(at, at + POLICY_BATCH)])
    selected.push(
      ...parsePackagesNewerIn(policy, sources),
      ...parsePackagesNewerIn(policy, parseVendorSources(overview)).filter(isKernelOrFirmware),
    )
  }
  return [...new Set(selected)]
}

const updateWithApt = async (update: Update): Promise<void> => {
  const { host, install } = update
  // If this fails, FIX_DEPENDENCIES either repairs the cause or reports it.
  await runOrThrow(update, CONFIGURE_PENDING, null)
  await runOrThrow(update, REFRESH_SOURCES['apt-get'], 'packages.sources')
  await runOrThrow(update, FIX_DEPENDENCIES, null)
  const all = parseAptUpgrades(await runUnconfined(host, SIMULATE_APT_UPGRADE))
  const command = aptUpgradeCommand(install === 'all' ? all : await selectSecurityUpdates(host, all))
  const automatic = new Set((await runUnconfined(host, [APT_MARK, 'showauto'])).split('\n'))
  // A newer version may repair a package that can't be configured. If there are no updates, FIX_DEPENDENCIES
  // runs again, and this time its failure fails the step.
  await runOrThrow(update, command ?? FIX_DEPENDENCIES, 'packages.upgrade')
  // apt marks a package as manually installed if the command names it and nothing depends on it. Restore the
  // automatic marks, so that autoremove still finds such packages.
  const named = all.filter((name) => automatic.has(name))
  if (named.length > 0) await runUnconfined(host, [APT_MARK, 'auto', ...named])
}

const updateWithDnf = async (update: Update): Promise<void> => {
  await runOrThrow(update, REFRESH_SOURCES.dnf, 'packages.sources')
  await runOrThrow(update, dnfUpgradeCommand(update.install), 'packages.upgrade')
}

/** The function that installs updates, for each package manager. Each is safe to repeat after an interruption. */
export const INSTALL_UPDATES: Readonly<Record<UpdatingManager, (update: Update) => Promise<void>>> = {
  'apt-get': updateWithApt,
  dnf: updateWithDnf,
}
