import type { Option } from '../option.ts'
import { findOption } from '../options.ts'
import { splitAtCommas, switchMeant } from './shorthands.ts'

const wordMeant = (option: Option, word: string): string =>
  option.choices?.find((choice) => choice.toLowerCase() === word.toLowerCase()) ?? word

/** Normalizes `--max-pods=200` and `max-pods: 200` to `max-pods=200`. */
const argsMeant = (value: unknown): readonly unknown[] => {
  if (typeof value === 'string') return [value.replace(/^--?(?=[a-z])/, '')]
  if (typeof value !== 'object' || value === null) return [value]
  return Object.entries(value).map(([flag, one]) => `${flag.replace(/^--?/, '')}=${String(one)}`)
}

/** Accepts comma-separated values, as k3s does on its command line. */
const listMeant = (option: Option, value: unknown): unknown => {
  const whole = typeof value === 'string' && option.args === undefined ? splitAtCommas(value) : [value].flat()
  const words = option.args === undefined ? whole : whole.flatMap(argsMeant)
  const meant = words.map((word: unknown) => (typeof word === 'string' ? wordMeant(option, word) : word))
  return Array.isArray(value) || meant.length > 1 ? meant : meant[0]
}

const textMeant = (option: Option, text: unknown): unknown => {
  if (option.type === 'list') return listMeant(option, text)
  return typeof text === 'string' ? wordMeant(option, text) : text
}

/** Normalizes a k3s option's value to its type. `source` is the original text of a number or boolean. */
export const optionMeant = (name: string, value: unknown, source: string | null): unknown => {
  const option = findOption(name, '')
  if (option?.type === 'bool') return switchMeant(value)
  if (option?.type === 'int') return typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value
  return option === undefined ? value : textMeant(option, source ?? value)
}
