import type { ConfigFileFlags } from './config-file.ts'
import { type K3sSettings, normalizeK3sFlags } from './flags.ts'

/**
 * Returns the names of settings that are configured but not in effect in the running k3s. Such a setting was
 * edited since k3s started, is unknown to k3s, or is in `ignored`, the trailing arguments that k3s doesn't
 * parse.
 */
export const unappliedK3sSettings = (
  running: K3sSettings,
  { flags, unreadable }: ConfigFileFlags,
  ignored: readonly string[],
): readonly string[] => {
  const edited = Object.entries(normalizeK3sFlags(flags))
    .filter(([name, values]) => !unreadable.includes(name) && running[name]?.join('\n') !== values.join('\n'))
    .map(([name]) => name)
  const misspelled = flags.map(([name]) => name).filter((name) => /[^a-z0-9-]/.test(name))
  const skipped = ignored.flatMap((word) => /^--([a-z][a-z0-9-]*)/.exec(word)?.[1] ?? [])
  const absent = unreadable.filter((name) => running[name] === undefined)
  return [...new Set([...edited, ...misspelled, ...skipped, ...absent])].toSorted()
}
