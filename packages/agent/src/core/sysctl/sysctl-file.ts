import { DROVER_LAYOUT, sysctlEntries, type SysctlValues } from '@drover/protocol'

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
