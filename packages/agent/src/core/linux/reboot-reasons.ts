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

const numbersIn = (text = ''): readonly number[] => (text.match(/\d+/g) ?? []).map(Number)

/**
 * The numbers of a kernel release, without its flavour: `6.1.0-28-cloud-amd64` has the version 6, 1, 0, 28. A
 * Raspberry Pi has several flavours of each release, and none of them is an update of another. A distribution
 * counts its builds of one version after its own tag, as in `+deb13.1`, `+deb13+1` and `.el8_9.1`.
 */
const parseRelease = (release: string): Readonly<Record<'version' | 'build', readonly number[]>> => ({
  version: numbersIn(/^\d+(?:[.-]\d+)*/.exec(release)?.[0]),
  build: numbersIn(/[.+](?:deb|bpo|el)\d*(?:[._+]\d+)*/.exec(release)?.[0]),
})

const compareNumbers = (left: readonly number[], right: readonly number[]): number =>
  [...left, ...right].map((_, at) => (left[at] ?? 0) - (right[at] ?? 0)).find((one) => one !== 0) ?? 0

const compareReleases = (a: string, b: string): number => {
  const left = parseRelease(a)
  const right = parseRelease(b)
  return compareNumbers(left.version, right.version) || compareNumbers(left.build, right.build)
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
