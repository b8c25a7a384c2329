import {
  ADDON_OS_PACKAGES,
  type AddonWithPackages,
  type PackageManager,
  packagesMarkerPath,
} from '@drover/protocol'
import { type OsUpdateResult, OsUpdateResultSchema } from '@drover/protocol/maintenance'
import { PackageNamesSchema, SPEC_PACKAGES_FILE } from '@drover/protocol/systems'
import { PACKAGE_MANAGERS, type UpdatingManager } from '../../core/linux/package-commands.ts'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

export const REBOOT_MARKER = absolutePath('/run/reboot-required')
export const REBOOT_MARKER_PACKAGES = absolutePath('/run/reboot-required.pkgs')
export const LAST_OS_UPDATE = absolutePath('/var/lib/drover/os-update.json')

/** Paths that indicate an image-based OS, where new packages only take effect after a reboot. */
const IMAGE_BASED_OS_PATHS = ['/run/ostree-booted', '/usr/sbin/transactional-update'].map((path) =>
  absolutePath(path),
)

/** Detects the host's package manager. Returns null if Drover can't install packages there. */
export const readPackageManager = async ({ files }: HostReader): Promise<PackageManager | null> => {
  for (const path of IMAGE_BASED_OS_PATHS) if (await files.has(path)) return null
  for (const name of PACKAGE_MANAGERS) if (await files.has(absolutePath(`/usr/bin/${name}`))) return name
  return null
}

/** Returns the host's package manager if Drover can install OS updates with it, otherwise null. */
export const readUpdatingManager = async (host: HostReader): Promise<UpdatingManager | null> => {
  const manager = await readPackageManager(host)
  return manager === 'zypper' ? null : manager
}

/** Reads the result of the last OS update that Drover completed. Null if there is none, or it is damaged. */
export const readLastOsUpdate = async ({ files }: HostReader): Promise<OsUpdateResult | null> =>
  parseJsonAs(OsUpdateResultSchema, (await files.text(LAST_OS_UPDATE)) ?? '')

export const hasAddonPrograms = async ({ tools }: HostReader, set: AddonWithPackages): Promise<boolean> =>
  !(await Promise.all(ADDON_OS_PACKAGES[set].programs.map((name) => tools.which(name)))).includes(null)

/**
 * Returns true if Drover's package install step for an add-on has completed on the host, and the add-on's
 * programs still exist.
 */
export const isPreparedForAddon = async (host: HostReader, set: AddonWithPackages): Promise<boolean> =>
  (await host.files.has(absolutePath(packagesMarkerPath(set)))) && hasAddonPrograms(host, set)

/** Returns the sets of OS packages for add-ons that the host still lacks and that Drover can install. */
export const readInstallablePackages = async (host: HostReader): Promise<readonly AddonWithPackages[]> => {
  const sets =
    (await readPackageManager(host)) === null ? [] : (Object.keys(ADDON_OS_PACKAGES) as AddonWithPackages[])
  const prepared = await Promise.all(sets.map((set) => isPreparedForAddon(host, set)))
  return sets.filter((_, at) => prepared[at] === false)
}

export const readSpecPackages = async ({ files }: HostReader): Promise<readonly string[] | undefined> =>
  parseJsonAs(PackageNamesSchema, (await files.text(absolutePath(SPEC_PACKAGES_FILE))) ?? '') ?? undefined
