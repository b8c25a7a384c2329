import type { ConfigFileFlags } from './config-file.ts'
import { type K3sSettings, normalizeK3sFlags } from './flags.ts'

/**
 * Returns the names of configured settings that the running k3s doesn't use. They were edited since it
 * started, are unknown to it, or are among the trailing command-line arguments that it skips (`ignored`).
 */
export const unappliedSettings = (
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
