import { ADDON_OS_PACKAGES, type PackageManager, type AddonWithPackages } from '@drover/protocol'

/**
 * Commands that install OS packages non-interactively. Failures of the `before` commands are ignored, because
 * a single unreachable repository is enough to fail them.
 */
export type PackageCommands = { readonly before: readonly string[]; readonly install: readonly string[] }

const COMMANDS: Readonly<Record<PackageManager, PackageCommands>> = {
  'apt-get': {
    // `dpkg --configure -a` finishes an install interrupted by a power cut. The lock timeout waits for
    // unattended-upgrades.
    before: ['/usr/bin/dpkg --configure -a', '/usr/bin/apt-get update'],
    install: [
      'install',
      '-y',
      '--no-install-recommends',
      '--no-upgrade',
      '--no-remove',
      '-o',
      'DPkg::Lock::Timeout=300',
    ],
  },
  dnf: { before: [], install: ['install', '-y'] },
  zypper: { before: [], install: ['--non-interactive', 'install'] },
}

/** The supported package managers, in detection order. */
export const PACKAGE_MANAGERS = Object.keys(COMMANDS) as readonly PackageManager[]

/** Returns the commands that install the OS packages an add-on needs. */
export const packageCommands = (manager: PackageManager, set: AddonWithPackages): PackageCommands => {
  const { before, install } = COMMANDS[manager]
  return { before, install: [`/usr/bin/${manager}`, ...install, ...ADDON_OS_PACKAGES[set].packages[manager]] }
}
