import { DROVER_LAYOUT, SYSCTL_NAMES, sysctlEntries, type Sysctls, type SysctlValues } from '@drover/protocol'

/** Renders Drover's file in /etc/sysctl.d. */
export const renderSysctlFile = (values: SysctlValues): string =>
  `# Written by Drover: k3s runs with protect-kernel-defaults, and the kubelet ends where the kernel has other values.
# What was there before is noted in ${DROVER_LAYOUT.sysctlBefore} and comes back when k3s is uninstalled.
${sysctlEntries(values)
  .map(([name, value]) => `${name} = ${String(value)}\n`)
  .join('')}`

/** A sysctl name may be separated by slashes or dots. The first separator in it decides which (sysctl.d(5)). */
const toDottedName = (name: string): string => {
  const first = /[./]/.exec(name)?.[0]
  return first === '/' ? name.replace(/[./]/g, (one) => (one === '/' ? '.' : '/')) : name
}

/**
 * Parses a sysctl.d file into the last value of each name. A leading `-` only means that failures are ignored
 * (sysctl.d(5)).
 */
export const parseSysctlFile = (text: string): ReadonlyMap<string, string> => {
  const found = new Map<string, string>()
  for (const raw of text.split('\n')) {
    const line = raw.trim()
    const cut = line.indexOf('=')
    if (cut < 1 || /^[#;]/.test(line)) continue
    found.set(toDottedName(line.slice(0, cut).trim().replace(/^-/, '')), line.slice(cut + 1).trim())
  }
  return found
}

/** The sysctl.d folders by precedence. A file hides files of the same name in later folders (sysctl.d(5)). */
export const SYSCTL_FOLDERS = [
  '/etc/sysctl.d',
  '/run/sysctl.d',
  '/usr/local/lib/sysctl.d',
  '/usr/lib/sysctl.d',
  '/lib/sysctl.d',
] as const

/** systemd ignores this file, but `sysctl --system` and `sysctl -p` read it last. */
const SYSCTL_CONF = '/etc/sysctl.conf'
const DROVER_FILE_NAME = DROVER_LAYOUT.sysctlFile.slice(DROVER_LAYOUT.sysctlFile.lastIndexOf('/') + 1)

/**
 * Returns the sysctl files that are applied after Drover's, in order. `names` lists the entries of each of
 * {@link SYSCTL_FOLDERS}.
 */
export const laterSysctlFiles = (names: readonly (readonly string[])[]): readonly string[] => {
  const found = new Map<string, string>()
  for (const [index, folder] of SYSCTL_FOLDERS.entries()) {
    for (const name of names[index] ?? [])
      if (name.endsWith('.conf') && name > DROVER_FILE_NAME && !found.has(name))
        found.set(name, `${folder}/${name}`)
  }
  return [...[...found.keys()].toSorted().map((name) => found.get(name) ?? ''), SYSCTL_CONF]
}

/** Returns each Drover-managed sysctl that a later file overrides, with the last such file and its value. */
export const findSysctlOverrides = (
  files: readonly { readonly file: string; readonly text: string }[],
): Sysctls['later'] => {
  const found = files.flatMap(({ file, text }) => {
    const values = parseSysctlFile(text)
    return SYSCTL_NAMES.flatMap((name) => {
      const value = values.get(name)
      return value === undefined ? [] : [[name, { file, value: value.slice(0, 64) }] as const]
    })
  })
  return Object.fromEntries(found)
}

export const sysctlPath = (name: string): string => `/proc/sys/${name.replaceAll('.', '/')}`
