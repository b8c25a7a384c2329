import { parse } from 'yaml'
import { closestMatch } from '../errors/edit-distance.ts'
import type { K3sOption } from './option.ts'

/** Quotes a value if YAML would otherwise read it differently, including inside a list. */
const quoteIfNeeded = (word: string): string =>
  /^[\w./=%<:-]+$/.test(word) && parse(word) === word ? word : JSON.stringify(word)

/** Guesses the intended value by lower-casing it, dropping a scheme or prefix length, or fixing separators. */
const correctedValue = (word: string, pattern: RegExp): string | undefined => {
  const lower = word.toLowerCase()
  const candidates = [
    lower,
    lower.replace(/^\w+:\/\//, ''),
    lower.replace(/\/\d+$/, ''),
    lower.replaceAll(/[_:]/g, '-'),
  ]
  return candidates.find((one) => pattern.test(one))
}

const suggestValue = (word: string, { choices, form, component, example = '' }: K3sOption): string | null => {
  if (component !== undefined) return null
  if (choices !== undefined)
    return closestMatch(word, choices) ?? choices.find((one) => one.startsWith(word)) ?? choices[0] ?? null
  return (form === undefined ? undefined : correctedValue(word, form.pattern)) ?? example
}

/**
 * Returns the suffix of an error message that suggests a full replacement line, with the likely intended
 * value or an example. Empty if there is no suggestion.
 */
export const suggestOptionLine = (name: string, option: K3sOption, value: unknown): string => {
  if (option.type === 'bool') return `: type ${name}: ${String(value !== 0)}`
  if (option.type === 'int') return `: type ${name}: ${option.example ?? ''}`
  const word = suggestValue(String(value), option)
  if (word === null) return ''
  return `: type ${name}: ${option.type === 'list' ? `[${quoteIfNeeded(word)}]` : quoteIfNeeded(word)}`
}
