import type { PackageManager } from '@drover/protocol'
import type { OsUpdateScope } from '@drover/protocol/maintenance'

/**
 * One call of a package manager. It never asks a question, and except on dnf 5, fails at once if it is
 * locked.
 */
export type PackageCommand = {
  /** What it does, for progress reports. */
  readonly title: string
  readonly command: readonly string[]
  /** Set only for a command that installs nothing, and so may be stopped. */
  readonly limitSeconds?: number
}

/** The package managers with which Drover installs OS updates. */
export type UpdatingManager = Exclude<PackageManager, 'zypper'>

/**
 * Turns off the questions of debconf, ucf and apt's hooks, and needrestart, which would restart k3s and the
 * Drover agent. Messages are in English because they are parsed.
 */
export const NONINTERACTIVE_ENV = [
  'DEBIAN_FRONTEND=noninteractive',
  'UCF_FORCE_CONFFOLD=1',
  'APT_LISTCHANGES_FRONTEND=none',
  'APT_LISTBUGS_FRONTEND=none',
  'NEEDRESTART_SUSPEND=1',
  'NEEDRESTART_MODE=l',
  'LC_MESSAGES=C',
] as const

/** Drover's own package restarts the coordinator, so only the operator updates it. */
const OWN_PACKAGE = 'drover'
const REFRESH = { title: 'reading the package sources', limitSeconds: 600 } as const
const KEEP_CONFIG = ['--force-confdef', '--force-confold'] as const
const APT_GET = '/usr/bin/apt-get'
const APT_INSTALL = [
  APT_GET,
  'install',
  '-y',
  '--no-remove',
  // Without a terminal, a maintainer script that reads an answer gets end of file instead of waiting.
  ...['Dpkg::Use-Pty=0', 'DPkg::Lock::Timeout=0'].flatMap((option) => ['-o', option]),
  ...KEEP_CONFIG.flatMap((option) => ['-o', `Dpkg::Options::=${option}`]),
] as const
const DNF = ['/usr/bin/dnf', '-y', '--setopt=exit_on_lock=True'] as const

/** Finishes installations that were interrupted, as by a power cut. apt refuses to work until this has run. */
export const CONFIGURE_PENDING: PackageCommand = {
  title: 'finishing interrupted installations',
  command: ['/usr/bin/dpkg', ...KEEP_CONFIG, '--configure', '-a'],
}

/** Installs the rest of an interrupted upgrade, whose dependencies dpkg alone can't satisfy. */
export const FIX_DEPENDENCIES: PackageCommand = {
  title: CONFIGURE_PENDING.title,
  command: [...APT_INSTALL, '--fix-broken'],
}

/**
 * Commands that refresh the package lists. They fail if a source is unreachable, because stale lists would
 * wrongly show that there is nothing to update.
 */
export const REFRESH_SOURCES: Readonly<Record<UpdatingManager, PackageCommand>> = {
  'apt-get': { ...REFRESH, command: [APT_GET, 'update', '-o', 'APT::Update::Error-Mode=any'] },
  dnf: { ...REFRESH, command: [...DNF, '--setopt=skip_if_unavailable=False', 'makecache', '--refresh'] },
}

/** Commands that print one line for each installed package, with its version. */
export const LIST_INSTALLED: Readonly<Record<UpdatingManager, readonly string[]>> = {
  'apt-get': ['/usr/bin/dpkg-query', '--show'],
  dnf: ['/usr/bin/rpm', '--query', '--all'],
}

/** Lists the updates that apt would install. It respects holds and pins, and never removes a package. */
export const SIMULATE_APT_UPGRADE = [APT_GET, '--simulate', '--with-new-pkgs', 'upgrade'] as const
export const APT_POLICY = ['/usr/bin/apt-cache', 'policy'] as const
export const APT_MARK = '/usr/bin/apt-mark'

/** Upgrades these packages. Null if that leaves nothing to do. */
export const aptUpgradeCommand = (packages: readonly string[]): PackageCommand | null => {
  const wanted = packages.filter((name) => name !== OWN_PACKAGE)
  return wanted.length === 0
    ? null
    : { title: 'installing updates', command: [...APT_INSTALL, '--only-upgrade', ...wanted] }
}

export const dnfUpgradeCommand = (install: OsUpdateScope): PackageCommand => ({
  title: 'installing updates',
  command: [...DNF, `--exclude=${OWN_PACKAGE}`, 'upgrade', ...(install === 'security' ? ['--security'] : [])],
})

const INSTALL: Readonly<Record<PackageManager, readonly string[]>> = {
  // Without the last option, apt takes an unknown name with a dot or a plus for a regular expression.
  'apt-get': [...APT_INSTALL, '--no-install-recommends', '--no-upgrade', '-o', 'APT::Cmd::Pattern-Only=true'],
  dnf: [...DNF, 'install'],
  zypper: ['/usr/bin/zypper', '--non-interactive', 'install'],
}

/** The supported package managers, in detection order. */
export const PACKAGE_MANAGERS = Object.keys(INSTALL) as readonly PackageManager[]

/** Returns the commands that install these packages, in order. */
export const installCommands = (
  manager: PackageManager,
  names: readonly string[],
): readonly PackageCommand[] => [
  ...(manager === 'apt-get' ? [CONFIGURE_PENDING, REFRESH_SOURCES[manager]] : []),
  {
    title: 'installing packages',
    command: [...INSTALL[manager], ...names],
  },
]
