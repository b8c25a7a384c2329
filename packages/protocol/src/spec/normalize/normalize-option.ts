import type { K3sOption } from '../options/option.ts'
import { canonicalOptionKey, optionNameOf } from '../options/option-names.ts'
import { findOption } from '../options/options.ts'
import { splitAtCommas, normalizeBoolean } from './shorthands.ts'

const normalizeChoice = (option: K3sOption, word: string): string =>
  option.choices?.find((choice) => choice.toLowerCase() === word.toLowerCase()) ?? word

/** Normalizes `--max-pods=200` and `max-pods: 200` to `max-pods=200`. */
const normalizeArgs = (value: unknown): readonly unknown[] => {
  if (typeof value === 'string') return [value.replace(/^--?(?=[A-Za-z])/, '')]
  if (typeof value !== 'object' || value === null) return [value]
  return Object.entries(value).map(([flag, one]) => `${flag.replace(/^--?/, '')}=${String(one)}`)
}

/** Accepts comma-separated values, as k3s does on its command line. */
const normalizeList = (option: K3sOption, value: unknown): unknown => {
  const isArgs = option.component !== undefined
  const items = typeof value === 'string' && !isArgs ? splitAtCommas(value) : [value].flat()
  const words = isArgs ? items.flatMap(normalizeArgs) : items
  const normalized = words.map((word: unknown) =>
    typeof word === 'string' ? normalizeChoice(option, word) : word,
  )
  return Array.isArray(value) || normalized.length > 1 ? normalized : normalized[0]
}

const normalizeText = (option: K3sOption, value: unknown, source: string | null): unknown => {
  if (option.type === 'list')
    return normalizeList(option, typeof value === 'number' ? (source ?? String(value)) : value)
  const text = source ?? value
  return typeof text === 'string' ? normalizeChoice(option, text.replace(/^0o(?=[0-7]{3}$)/, '0')) : text
}

const normalizeValue = (key: string, value: unknown, source: string | null): unknown => {
  const option = findOption(optionNameOf(key), '')
  if (option === undefined) return typeof value === 'number' && source !== String(value) ? source : value
  if (option.type === 'bool') return normalizeBoolean(value)
  if (option.type === 'int') return typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : value
  return normalizeText(option, value, source)
}

/**
 * Normalizes the keys of a section of k3s options, and each value to its type. `sourceOf` returns the
 * original text of a key's number or boolean. A key is left unchanged if normalizing it would duplicate
 * another key.
 */
export const normalizeOptions = (
  options: Readonly<Record<string, unknown>>,
  sourceOf: (key: string) => string | null,
): Readonly<Record<string, unknown>> => {
  const normalized = new Map<string, unknown>()
  for (const [key, value] of Object.entries(options)) {
    if (value === null || value === '') continue
    const canonical = canonicalOptionKey(key)
    const isTaken = Object.hasOwn(options, canonical) || normalized.has(canonical)
    normalized.set(isTaken ? key : canonical, normalizeValue(key, value, sourceOf(key)))
  }
  return Object.fromEntries(normalized)
}
