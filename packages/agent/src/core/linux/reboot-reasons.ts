/** What a host's files say about its kernels. Times are Unix time in ms. */
export type KernelState = {
  /** As `uname -r` prints it. */
  readonly running: string
  readonly bootedAt: number
  readonly bootFiles: readonly string[]
  readonly bootFolderChangedAt: number
  /** When the running kernel's image in /boot was written, or null if there is none. */
  readonly runningImageChangedAt: number | null
}

/**
 * The numbers of a kernel release, without its flavour: `6.1.0-28-cloud-amd64` gives 6, 1, 0, 28. A Raspberry
 * Pi has several flavours of each release, and none of them is an update of another.
 */
const releaseNumbers = (release: string): readonly number[] => {
  const [, version = '', build = ''] = /^(\d+(?:[.-]\d+)*)(?:.*?\.el\d+_\d+\.(\d+))?/.exec(release) ?? []
  return `${version}.${build}`.split(/[.-]/).map(Number)
}

const compareReleases = (a: string, b: string): number => {
  const left = releaseNumbers(a)
  const right = releaseNumbers(b)
  const differences = [...left, ...right].map((_, at) => (left[at] ?? 0) - (right[at] ?? 0))
  return differences.find((difference) => difference !== 0) ?? 0
}

/**
 * Returns why the kernel needs a reboot, or null. A newer kernel that was already installed at boot doesn't
 * count. Such a host is configured to boot a different kernel, so Drover would reboot it again and again.
 */
export const kernelRebootReason = (state: KernelState): string | null => {
  const { running, bootedAt, bootFiles } = state
  if (state.bootFolderChangedAt <= bootedAt) return null
  const newest = bootFiles
    .flatMap((name) => /^vmlinu[xz]-([1-9]\d*\.\d+[\w.+~-]*)$/.exec(name)?.[1] ?? [])
    .filter((release) => !/\.(?:dpkg-\w+|old|bak|hmac)$/.test(release))
    .toSorted(compareReleases)
    .at(-1)
  if (newest !== undefined && compareReleases(newest, running) > 0)
    return `kernel ${newest} is installed, and ${running} is running`
  return (state.runningImageChangedAt ?? 0) > bootedAt ? `kernel ${running} was updated` : null
}

/** Turns /run/reboot-required.pkgs, which may be empty and may repeat names, into reasons. */
export const markerRebootReasons = (packages: string): readonly string[] => {
  const names = new Set(packages.split('\n').flatMap((line) => /^[\w.+:-]+$/.exec(line.trim()) ?? []))
  return names.size === 0 ? ['/run/reboot-required exists'] : [...names].map((name) => `${name} was updated`)
}

const NEEDS_REBOOT =
  /^(?:glibc|libc6|systemd|dbus(?:-broker|-daemon)?|linux-firmware|microcode_ctl|(?:intel|amd64)-microcode)$/

/** True for a package whose update takes full effect only after a reboot. Kernels are recognized in /boot. */
export const needsRebootAfterUpdate = (name: string): boolean => NEEDS_REBOOT.test(name)

/** True if a process's memory map shows that its C library has been replaced on disk. */
export const hasReplacedLibc = (maps: string): boolean => /\/libc[.-][^/\n]* \(deleted\)$/m.test(maps)
