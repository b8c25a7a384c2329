import type { Message } from '../message.ts'
import { createMessage, formatMessage, isKnownMessageCode } from './format-message.ts'
import { compareNames, formatNameList } from './host-names.ts'
import { MESSAGES } from './catalog/all-messages.ts'

type FormattedMessage = { readonly text: string; readonly args: Message['args'] }

/** Matches a standalone number, but not one inside a name, version or address. */
const NUMBER = /(?<![\w.+-])\d+(?:,\d{3})*(?![\w+-]|\.\d)/g

const replaceWord = (text: string, word: string, replacement: string): string =>
  text.replaceAll(word, (_, at: number) =>
    /[\w-]/.test(text.charAt(at - 1) + text.charAt(at + word.length)) ? word : replacement,
  )

/**
 * Replaces argument values in a text with placeholders. The longest value goes first, because a list of hosts
 * can contain the value of the `host` argument.
 */
const withPlaceholders = ({ text, args }: FormattedMessage, names: readonly string[]): string =>
  names
    .filter((name) => typeof args[name] === 'string' && args[name] !== '')
    .toSorted((a, b) => String(args[b]).length - String(args[a]).length)
    .reduce((rest, name) => replaceWord(rest, String(args[name]), `{${name}}`), text)

/**
 * Recovers the template that several texts were formatted from. The text arguments in `names` become
 * placeholders. Numbers that differ become ranges in the text itself, because formatting may have converted
 * their unit.
 */
const recoverTemplate = (all: readonly FormattedMessage[], names: readonly string[]): string => {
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
    const min = Math.min(...values)
    const max = Math.max(...values)
    return min < max ? `${String(min)} to ${String(max)}` : own
  })
}

/** A message and the hosts that it applies to. */
type MessageWithHosts = { readonly said: Message; readonly on: readonly string[] }

/** Message arguments that list hosts or addresses. They are combined when similar messages are merged. */
const HOST_LIST_ARGS: readonly string[] = ['witnesses', 'hosts', 'others', 'ip']

/**
 * Returns a key that is equal for messages that can be merged. It ignores the host, numeric arguments and
 * host lists.
 */
export const similarityKey = ({ code, args }: Message): string =>
  JSON.stringify([
    code,
    ...Object.entries(args)
      .filter(
        ([name, value]) => name !== 'host' && typeof value !== 'number' && !HOST_LIST_ARGS.includes(name),
      )
      .toSorted(([a], [b]) => (a < b ? -1 : 1)),
  ])

/**
 * Matches templates in which the host is part of a command. A merged message shows a `HOST` placeholder
 * there.
 */
const COMMAND_WITH_HOST = /(?:drover [^.;)]*|--without )\{host\}/

const hostPlaceholder = (template: string): string =>
  COMMAND_WITH_HOST.test(template) ? 'HOST' : formatMessage(createMessage('hosts.each'))

const mergeValues = (values: readonly (string | number)[]): string | number => {
  const [first = ''] = values
  if (values.every((value) => value === first)) return first
  const numbers = values.filter((value) => typeof value === 'number')
  if (numbers.length === values.length)
    return `${String(Math.min(...numbers))} to ${String(Math.max(...numbers))}`
  return formatNameList(values.flatMap((value) => String(value).split(', ')))
}

type SimilarMessages = readonly [Message, ...Message[]]

const differingArgs = (all: SimilarMessages): readonly string[] =>
  Object.keys(all[0].args).filter((name) => all.some(({ args }) => args[name] !== all[0].args[name]))

const mergeArgs = (all: SimilarMessages, template: string): Message['args'] => {
  const merge = (name: string): string | number => {
    if (name === 'host') return hostPlaceholder(template)
    if (name === 'ip') return formatMessage(createMessage('hosts.own-address'))
    return mergeValues(all.map(({ args }) => args[name] ?? ''))
  }
  return { ...all[0].args, ...Object.fromEntries(differingArgs(all).map((name) => [name, merge(name)])) }
}

/** Merges a text that the coordinator formatted, for a code whose template this program doesn't have. */
const mergeFormatted = (all: SimilarMessages, field: 'text' | 'nextStep'): Partial<Message> => {
  if (all[0][field] === undefined) return {}
  const names = differingArgs(all)
  const template = recoverTemplate(
    all.map((message) => ({ text: message[field] ?? '', args: message.args })),
    names,
  )
  const args = mergeArgs(all, template)
  return { [field]: names.reduce((text, name) => text.split(`{${name}}`).join(String(args[name])), template) }
}

/**
 * Merges similar messages into one. Differing host names are replaced by a placeholder, and differing numbers
 * by a range.
 */
export const mergeMessages = (all: SimilarMessages): Message => {
  const { code } = all[0]
  return isKnownMessageCode(code)
    ? { code, args: mergeArgs(all, MESSAGES[code]) }
    : { code, args: mergeArgs(all, ''), ...mergeFormatted(all, 'text'), ...mergeFormatted(all, 'nextStep') }
}

/** A group of items with similar messages, and their merged message. */
export type MessageGroup<T> = MessageWithHosts & {
  readonly all: readonly [T, ...T[]]
  /** The hosts that the merged message stands for. A message about the whole cluster may name one too. */
  readonly subjects: readonly string[]
}

const subjectsOf = ({ said: { args }, on }: MessageWithHosts): readonly string[] =>
  on.length > 0 || args['host'] === undefined ? on : [String(args['host'])]

/** Up to this many messages that differ in a host's address stay separate, so that each address is shown. */
const MAX_SEPARATE_ADDRESSES = 10

/** Groups items whose messages are similar, in order of first appearance. */
export const groupSimilar = <T>(
  items: readonly T[],
  messageOf: (item: T) => MessageWithHosts & { readonly apart?: string },
): readonly MessageGroup<T>[] => {
  const groups = Map.groupBy(items, (item) => {
    const { said: message, apart = '' } = messageOf(item)
    return `${apart} ${similarityKey(message)}`
  }) as Map<string, [T, ...T[]]>
  const splitByAddress = (all: [T, ...T[]]): [T, ...T[]][] =>
    all.length > MAX_SEPARATE_ADDRESSES
      ? [all]
      : ([...Map.groupBy(all, (item) => messageOf(item).said.args['ip']).values()] as [T, ...T[]][])
  return [...groups.values()].flatMap(splitByAddress).map((all) => {
    const [first, ...rest] = all
    return {
      all,
      said: mergeMessages([messageOf(first).said, ...rest.map((item) => messageOf(item).said)]),
      on: [...new Set(all.flatMap((item) => messageOf(item).on))].toSorted(compareNames),
      subjects: [...new Set(all.flatMap((item) => subjectsOf(messageOf(item))))].toSorted(compareNames),
    }
  })
}

/** Formats a group's message, prefixed with the host names if the group has several items. */
export const formatMessageGroup = ({ said: message, subjects, all }: MessageGroup<unknown>): string =>
  all.length === 1 || subjects.length === 0
    ? formatMessage(message)
    : `${formatNameList(subjects)}: ${formatMessage(message)}`

/** Returns the remedy of a group's first item, because a command for a merged message would name no host. */
export const groupRemedy = (
  { all }: MessageGroup<MessageWithHosts>,
  remedyOf: (message: Message) => string | null,
): string | null => {
  const first = remedyOf(all[0].said)
  return first === null || all.every(({ said }) => remedyOf(said) === first)
    ? first
    : `${first}; likewise for the others`
}
