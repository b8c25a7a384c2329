import { type K3sConfig, renderK3sConfig } from '@drover/protocol'
import { type ConfigEntry, parseK3sConfigFile, rewriteConfigEntries } from './config-file.ts'
import { FLAG_KINDS } from './flag-table.ts'
import { isComponentArg, type K3sFlag, normalizeK3sFlags } from './flags.ts'

/*
 * Repairs mistakes that Drover 0.1.0 made in 60-adopted.yaml when it took over a running k3s. It read
 * `--kubelet-arg=--max-pods=77` as two flags and wrote `kubelet-arg: "true"` plus a stray `max-pods` key,
 * which makes k3s exit at its next start. It also kept `with-node-id` although the node name already had the
 * ID, and gave dual-stack servers only one address.
 */

/** The errors that Drover 0.1.0 left in 60-adopted.yaml. */
export type AdoptedConfigDamage = {
  /** The correct values for damaged keys. An empty list means that the key must be removed. */
  readonly fixes: Readonly<Record<string, readonly string[]>>
  /** Damaged keys whose correct values can't be recovered from the original files. */
  readonly manual: readonly string[]
}

const isSplitArg = ({ key, values }: ConfigEntry): boolean =>
  isComponentArg(key) && values?.includes('true') === true

const hasEntry = (entries: readonly ConfigEntry[], name: string): boolean =>
  entries.some(({ key }) => key === name)

const repeatsNodeId = (entries: readonly ConfigEntry[]): boolean =>
  !hasEntry(entries, 'node-name') &&
  entries.some(({ key, values }) => key === 'with-node-id' && values?.[0] === 'true')

const lacksSecondAddress = (entries: readonly ConfigEntry[]): boolean =>
  !hasEntry(entries, 'node-ip') &&
  entries.some(({ key, values }) => key === 'cluster-cidr' && values?.length === 2)

/**
 * A quick first check of 60-adopted.yaml. Returns true if it looks damaged, so that
 * {@link findAdoptedConfigDamage} should compare it with k3s's original flags.
 */
export const mayBeDamagedConfig = (adopted: string): boolean =>
  parseK3sConfigFile(adopted).some((entry) => isSplitArg(entry) || !FLAG_KINDS.has(entry.key))

const argName = (arg: string): string => arg.replace(/^-+/, '').replace(/=.*/s, '')

/**
 * Restores the values of a flag such as `kubelet-arg`. Each bogus `true` stands for an original argument that
 * began with dashes, and is replaced by it. Values edited since adoption are kept.
 */
const restoredArgs = (values: readonly string[], original: readonly string[]): readonly string[] => {
  const intact = values.filter((value) => value !== 'true')
  const split = original.filter((arg) => arg.startsWith('-')).map((arg) => arg.replace(/^--?/, ''))
  const queue = split.values()
  if (split.length === values.length - intact.length)
    return values.map((value) => (value === 'true' ? String(queue.next().value) : value))
  const names = new Set(intact.map(argName))
  return split.length === 0 ? [] : [...split.filter((arg) => !names.has(argName(arg))), ...intact]
}

/**
 * Returns fixes for stray top-level keys, such as a `max-pods` that was split off `kubelet-arg`. A stray key
 * is removed, unless k3s originally had its own flag of that name (such as `bind-address`), whose value is
 * then restored.
 */
const strayFixes = (
  entries: readonly ConfigEntry[],
  original: readonly K3sFlag[],
): AdoptedConfigDamage['fixes'] => {
  const dashed = original.filter(([name, value]) => isComponentArg(name) && value.startsWith('-'))
  const settings = normalizeK3sFlags(original)
  const isStray = ({ key }: ConfigEntry): boolean =>
    dashed.some(
      ([name, value]) =>
        argName(value) === key &&
        (!FLAG_KINDS.has(key) || entries.some((one) => one.key === name && isSplitArg(one))),
    )
  const changed = entries.filter((one) => isStray(one) && String(one.values) !== String(settings[one.key]))
  return Object.fromEntries(changed.map(({ key }) => [key, settings[key] ?? []]))
}

const asConfig = (fixes: AdoptedConfigDamage['fixes']): K3sConfig =>
  Object.fromEntries(
    Object.entries(fixes).flatMap(([key, values]) => (values.length === 0 ? [] : [[key, [...values]]])),
  )

/** Compares 60-adopted.yaml with the flags that k3s had before it was adopted. */
export const findAdoptedConfigDamage = (
  adopted: string,
  original: readonly K3sFlag[],
): AdoptedConfigDamage => {
  const entries = parseK3sConfigFile(adopted)
  const split = entries.filter(isSplitArg).map(({ key, values }) => {
    const args = original.flatMap(([name, value]) => (name === key ? [value] : []))
    const restored = restoredArgs([values].flat().map(String), args)
    return { key, restored, isKnown: restored.length > 0 }
  })
  return {
    fixes: {
      ...strayFixes(entries, original),
      ...Object.fromEntries(
        split.flatMap(({ key, restored, isKnown }) => (isKnown ? [[key, restored]] : [])),
      ),
      ...(repeatsNodeId(entries) ? { 'with-node-id': [] } : {}),
    },
    manual: [
      ...split.flatMap(({ key, isKnown }) => (isKnown ? [] : [key])),
      ...(lacksSecondAddress(entries) ? ['node-ip'] : []),
    ],
  }
}

/** Applies fixes to the text of 60-adopted.yaml, preserving other keys and comments. */
export const applyAdoptedConfigFixes = (adopted: string, fixes: AdoptedConfigDamage['fixes']): string =>
  rewriteConfigEntries(adopted, ({ key, lines }) => {
    const values = fixes[key]
    if (values === undefined) return lines
    const fixed = renderK3sConfig(asConfig({ [key]: values }), '')
      .split('\n')
      .slice(1, -1)
    return [...fixed, ...lines.filter((line) => /^\s*(?:#|$)/.test(line))]
  })
