// 60-adopted.yaml holds the settings that an adoption kept outside the spec.
import { mergeK3sConfigFiles, parseK3sConfigFile, rewriteConfigEntries } from './config-file.ts'
import { isComponentArg, type K3sSettings, longName, normalizeK3sFlags } from './flags.ts'

/**
 * Parses the settings with which 60-adopted.yaml overrides Drover's drop-in. A `key+` entry only appends to a
 * setting, so it is left out.
 */
export const parseKeptSettings = (text: string): K3sSettings =>
  normalizeK3sFlags(
    parseK3sConfigFile(text).flatMap(({ key, appends, values }) =>
      appends ? [] : (values ?? []).map((value) => [key, value] as const),
    ),
  )

/** Removes keys from the file, and keeps its comments. Returns null if no key remains. */
export const withoutConfigKeys = (text: string, keys: readonly string[]): string | null => {
  const isRemoved = (key: string): boolean => keys.includes(longName(key))
  if (parseK3sConfigFile(text).every(({ key }) => isRemoved(key))) return null
  return rewriteConfigEntries(text, ({ key, lines }) =>
    isRemoved(key) ? lines.filter((line) => /^(?:#|$)/.test(line)) : lines,
  )
}

const canonicalValues = (name: string, values: readonly string[]): readonly string[] => {
  if (name === 'write-kubeconfig-mode') return values.map((mode) => mode.replace(/^0+/, ''))
  return isComponentArg(name) ? values : values.toSorted()
}

const settingsIn = (texts: readonly string[]): string =>
  JSON.stringify(
    Object.entries(normalizeK3sFlags(mergeK3sConfigFiles(texts).flags))
      .map(([name, values]) => JSON.stringify([name, canonicalValues(name, values)]))
      .toSorted(),
  )

/** True if k3s reads the same settings from both series of config files. */
export const haveSameSettings = (one: readonly string[], other: readonly string[]): boolean =>
  settingsIn(one) === settingsIn(other)
