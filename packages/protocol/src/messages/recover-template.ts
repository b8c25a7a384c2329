import type { Message } from '../message.ts'

type Formatted = { readonly text: string; readonly args: Message['args'] }

/** Matches a standalone number, but not one inside a name, version or address. */
const NUMBER = /(?<![\w.+-])\d+(?:,\d{3})*(?![\w+-]|\.\d)/g

const replaceWord = (text: string, word: string, replacement: string): string =>
  text.replaceAll(word, (_, at: number) =>
    /[\w-]/.test(text.charAt(at - 1) + text.charAt(at + word.length)) ? word : replacement,
  )

/** Replaces the longest value first, because a list of hosts can contain the host. */
const withPlaceholders = ({ text, args }: Formatted, names: readonly string[]): string =>
  names
    .filter((name) => typeof args[name] === 'string' && args[name] !== '')
    .toSorted((a, b) => String(args[b]).length - String(args[a]).length)
    .reduce((rest, name) => replaceWord(rest, String(args[name]), `{${name}}`), text)

/**
 * Derives one template from texts that were formatted from the same one. The named text arguments become
 * placeholders. Numbers that differ become ranges in the text itself, because formatting may have converted
 * their unit.
 */
export const recoverTemplate = (all: readonly Formatted[], names: readonly string[]): string => {
  const candidates = all.map((one) => withPlaceholders(one, names))
  const numbers = candidates.map((text) =>
    (text.match(NUMBER) ?? []).map((digits) => Number(digits.replaceAll(',', ''))),
  )
  // A host name that is also a word of the text, such as "server", yields too many placeholders.
  const [template = ''] = candidates.toSorted((a, b) => a.split('{').length - b.split('{').length)
  let at = -1
  return template.replaceAll(NUMBER, (own) => {
    at += 1
    const values = numbers.flatMap((row) => row[at] ?? [])
    const [min, max] = [Math.min(...values), Math.max(...values)]
    return min < max ? `${String(min)} to ${String(max)}` : own
  })
}
