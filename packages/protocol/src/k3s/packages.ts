import * as z from 'zod'

export type PackageManager = 'apt-get' | 'dnf' | 'zypper'

type PackageRequirements = {
  readonly packages: Readonly<Record<PackageManager, readonly string[]>>
  /** The programs without which the add-on can't work at all. */
  readonly programs: readonly string[]
  readonly unit: string
  readonly modules: readonly string[]
}

/** The OS packages that each add-on needs. */
export const ADDON_OS_PACKAGES = {
  longhorn: {
    packages: {
      'apt-get': ['open-iscsi', 'nfs-common', 'cryptsetup-bin', 'dmsetup'],
      dnf: ['iscsi-initiator-utils', 'nfs-utils', 'cryptsetup', 'device-mapper'],
      zypper: ['open-iscsi', 'nfs-client', 'cryptsetup', 'device-mapper'],
    },
    programs: ['iscsid', 'mount.nfs'],
    unit: 'iscsid',
    modules: ['dm_crypt', 'iscsi_tcp'],
  },
} as const satisfies Readonly<Record<string, PackageRequirements>>

/** The name of an add-on that needs packages. */
export type AddonWithPackages = keyof typeof ADDON_OS_PACKAGES
export const AddonWithPackagesSchema = z.lazy(() =>
  z.enum(Object.keys(ADDON_OS_PACKAGES) as [AddonWithPackages]),
)

/**
 * The file that loads the add-on's kernel modules at boot. It is written last, so it also marks the
 * installation as complete.
 */
export const packagesMarkerPath = (set: AddonWithPackages): string => `/etc/modules-load.d/drover-${set}.conf`

/** A package manager would take anything else for an option, a file, a pattern or a removal. */
export const PackageNamesSchema = z.lazy(() =>
  z
    .array(
      z
        .string()
        .regex(
          /^(?!.*\.(?:deb|rpm)$)[A-Za-z0-9][\w.+-]{0,98}[\w+]$/,
          'must be the name of one package, without a version, such as nfs-common',
        ),
    )
    .max(64),
)

/** Lists the spec's packages once they are installed. */
export const SPEC_PACKAGES_FILE = '/var/lib/drover/packages.json'
