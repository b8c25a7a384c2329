import { DROVER_LAYOUT, SYSCTL_NAMES, type Sysctls } from '@drover/protocol'
import { parseSysctlFile } from './sysctl-file.ts'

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
