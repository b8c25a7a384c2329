import type { K3sOption } from '../options/option.ts'
import { findOption } from '../options/options.ts'
import { splitAtCommas, normalizeBoolean } from './shorthands.ts'

const normalizeChoice = (option: K3sOption, word: string): string =>
  option.choices?.find((choice) => choice.toLowerCase() === word.toLowerCase()) ?? word

/** Normalizes `--max-pods=200` and `max-pods: 200` to `max-pods=200`. */
const normalizeArgs = (value: unknown): readonly unknown[] => {
  if (typeof value === 'string') return [value.replace(/^--?(?=[a-z])/, '')]
  if (typeof value !== 'object' || value === null) return [value]
  return Object.entries(value).map(([flag, one]) => `${flag.replace(/^--?/, '')}=${String(one)}`)
}

/** Accepts comma-separated values, as k3s does on its command line. */
const normalizeList = (option: K3sOption, value: unknown): unknown => {
  const items = typeof value === 'string' && option.args === undefined ? splitAtCommas(value) : [value].flat()
  const words = option.args === undefined ? items : items.flatMap(normalizeArgs)
  const normalized = words.map((word: unknown) =>
    typeof word === 'string' ? normalizeChoice(option, word) : word,
  )
  return Array.isArray(value) || normalized.length > 1 ? normalized : normalized[0]
}

const normalizeText = (option: K3sOption, text: unknown): unknown => {
  if (option.type === 'list') return normalizeList(option, text)
  return typeof text === 'string' ? normalizeChoice(option, text) : text
}

/** Normalizes a k3s option's value to its type. `source` is the original text of a number or boolean. */
export const normalizeOption = (name: string, value: unknown, source: string | null): unknown => {
  const option = findOption(name, '')
  if (option?.type === 'bool') return normalizeBoolean(value)
  if (option?.type === 'int') return typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value
  return option === undefined ? value : normalizeText(option, source ?? value)
}
