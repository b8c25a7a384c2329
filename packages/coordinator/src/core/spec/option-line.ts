import { parse } from 'yaml'
import { nearest } from './edit-distance.ts'
import type { Option } from './option.ts'
import { argExample } from './passed-args.ts'

/** Quotes a value if YAML would otherwise read it differently, including inside a list. */
const typed = (word: string): string =>
  /^[\w./=%<:-]+$/.test(word) && parse(word) === word ? word : JSON.stringify(word)

/**
 * Guesses the intended value by lower-casing it, dropping a scheme or prefix length, or fixing separators.
 */
const mended = (word: string, pattern: RegExp): string | undefined => {
  const small = word.toLowerCase()
  const tries = [
    small,
    small.replace(/^\w+:\/\//, ''),
    small.replace(/\/\d+$/, ''),
    small.replaceAll(/[_:]/g, '-'),
  ]
  return tries.find((one) => pattern.test(one))
}

/** Suggests the closest allowed flag with a valid value, or null if none is similar. */
const argMeant = (word: string, args: NonNullable<Option['args']>): string | null => {
  const [typedFlag = ''] = word.split(/[=\s]/)
  const flag = Object.hasOwn(args, typedFlag) ? typedFlag : nearest(typedFlag, Object.keys(args))
  return flag === null ? null : argExample(args, flag)
}

const wordMeant = (word: string, { choices, form, args, example = '' }: Option): string | null => {
  if (args !== undefined) return argMeant(word, args)
  if (choices !== undefined)
    return nearest(word, choices) ?? choices.find((one) => one.startsWith(word)) ?? choices[0] ?? null
  return (form === undefined ? undefined : mended(word, form.pattern)) ?? example
}

/**
 * Returns the suffix of an error message that suggests a full replacement line, with the likely intended
 * value or an example. Empty if there is no suggestion.
 */
export const typeLine = (name: string, option: Option, value: unknown): string => {
  if (option.type === 'bool') return `: type ${name}: ${String(value !== 0)}`
  if (option.type === 'int') return `: type ${name}: ${option.example ?? ''}`
  const word = wordMeant(String(value), option)
  if (word === null) return ''
  return `: type ${name}: ${option.type === 'list' ? `[${typed(word)}]` : typed(word)}`
}
