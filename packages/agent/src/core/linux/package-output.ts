const PACKAGE_LOCK_ERROR =
  /Could not get lock|(?:is|was) locked by|already locked by|can't create transaction lock|Failed to obtain .*lock/i

/** Returns null unless a package manager failed because it is locked. `pid` is null if it names no holder. */
export const parseLockFailure = (lines: readonly string[]): { readonly pid: number | null } | null => {
  const line = lines.find((one) => PACKAGE_LOCK_ERROR.test(one))
  if (line === undefined) return null
  const pid = /(?:held by process|with pid|locked by) (\d+)/.exec(line)?.[1]
  return { pid: pid === undefined ? null : Number(pid) }
}

/**
 * Returns null unless the output ends with dnf 5's wait for a lock, which no option turns into a failure. The
 * holders follow that line, each with its PID.
 */
export const parseLockWait = (lines: readonly string[]): { readonly pid: number | null } | null => {
  const at = lines.findLastIndex((line) => !/^\d+\b|^Use the "--skip-file-locks"/.test(line))
  if (lines[at]?.startsWith('Waiting for a lock') !== true) return null
  return { pid: Number.parseInt(lines[at + 1] ?? '', 10) || null }
}

const CAUSES = [
  /^dpkg: error processing /,
  /^(?:E: |Error\b|dpkg: error|error: )/,
  /^(?:Failed to (?!start )|Transaction failed)/,
  /reached runtime time limit|Main process exited/,
] as const

/** Picks the line of a failed package manager's output that best states the cause. */
export const parseFailureCause = (lines: readonly string[]): string => {
  const at = CAUSES.map((cause) => lines.findIndex((line) => cause.test(line))).find((index) => index >= 0)
  if (at === undefined) return 'it was stopped'
  const [line = '', next = ''] = lines.slice(at).map((one) => one.trim())
  return (line.endsWith(':') ? `${line} ${next}` : line).slice(0, 400)
}

/** Returns the installed packages that `apt-get --simulate` would upgrade, without their new dependencies. */
export const parseAptUpgrades = (output: string): readonly string[] =>
  [...output.matchAll(/^Inst ([a-z0-9][\w+.:-]*) \[/gm)].map(([, name = '']) => name)

type AptSource = { readonly source: string; readonly origin: string; readonly isSecurity: boolean }

/** Parses the output of `apt-cache policy` without arguments. */
const parseSources = (policy: string): readonly AptSource[] =>
  [...policy.matchAll(/^ *-?\d+ (.+)\n +release (.*)$/gm)].map(([, source = '', release = '']) => ({
    source: source.trim(),
    origin: /(?:^|,)o=([^,]*)/.exec(release)?.[1] ?? '',
    isSecurity: /(?:^|,)[anl]=(?:[^,]*-)?security(?:,|$)/i.test(release),
  }))

/** Returns the package lists of security suites. */
export const parseSecuritySources = (policy: string): ReadonlySet<string> =>
  new Set(parseSources(policy).flatMap(({ source, isSecurity }) => (isSecurity ? [source] : [])))

/**
 * Returns the package lists of publishers without a security suite, such as Raspberry Pi, Armbian and
 * Proxmox.
 */
export const parseVendorSources = (policy: string): ReadonlySet<string> => {
  const all = parseSources(policy)
  const covered = new Set(all.filter(({ isSecurity }) => isSecurity).map(({ origin }) => origin))
  return new Set(all.flatMap(({ source, origin }) => (covered.has(origin) ? [] : [source])))
}

/** A vendor's updates of these count as security updates, because nothing else would fix them. */
export const isKernelOrFirmware = (name: string): boolean =>
  /^linux-(?:image|headers|dtb)-|^(?:raspberrypi|proxmox|pve)-(?:default-)?(?:kernel|bootloader)|^firmware-|-firmware(?::|$)/.test(
    name,
  )

/**
 * Returns the packages for which one of these sources has a version above the installed one, given the output
 * of `apt-cache policy PACKAGE…`. That needn't be the newest version: Ubuntu's may be in its updates suite.
 */
export const parsePackagesNewerIn = (policy: string, sources: ReadonlySet<string>): readonly string[] =>
  policy.split(/^(?=\S)/m).flatMap((block) => {
    const [newer = ''] = block.split(/^ \*\*\* /m)
    const offers = [...newer.matchAll(/^ {7,}-?\d+ (.+)$/gm)]
    const name = /^(\S+):$/m.exec(block)?.[1]
    return name !== undefined && offers.some(([, source = '']) => sources.has(source.trim())) ? [name] : []
  })

/** The name in a line of dpkg-query (`libc6:amd64<tab>2.36-9`) or rpm (`glibc-2.34-100.el9.x86_64`). */
const packageNameOf = (line: string): string =>
  line.includes('\t') ? line.replace(/[:\t].*/, '') : line.replace(/-[^-]+-[^-]+$/, '')

/** Compares two lists of installed packages, and returns the names of those that are new or changed. */
export const changedPackages = (before: string, after: string): readonly string[] => {
  const known = new Set(before.split('\n'))
  const names = after.split('\n').flatMap((line) => (known.has(line) ? [] : [packageNameOf(line)]))
  // rpm lists the signing keys that dnf has imported as packages.
  return [...new Set(names)].filter((name) => name !== '' && name !== 'gpg-pubkey').toSorted()
}
