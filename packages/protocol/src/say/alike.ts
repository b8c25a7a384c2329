import type { Said } from '../said.ts'
import { isKnownCode, say, render } from './render.ts'
import { byName, shortNames } from './host-names.ts'
import { SENTENCES } from './sentences.ts'

/** A message and the hosts that it applies to. */
export type About = { readonly said: Said; readonly on: readonly string[] }

/** Message arguments that list hosts or addresses. They are combined when similar messages are merged. */
const LISTS: readonly string[] = ['witnesses', 'hosts', 'others', 'ip']

/**
 * Messages are similar if they have the same key, which covers everything except the host, numbers and host
 * lists.
 */
export const alikeKey = ({ code, args, text }: Said): string =>
  JSON.stringify([
    isKnownCode(code) ? code : (text ?? code),
    ...Object.entries(args)
      .filter(([name, value]) => name !== 'host' && typeof value !== 'number' && !LISTS.includes(name))
      .toSorted(([a], [b]) => (a < b ? -1 : 1)),
  ])

/**
 * Matches templates in which the host is part of a command. A merged message shows a `HOST` placeholder
 * there.
 */
const COMMAND = /(?:drover [^.;)]*|--without )\{host\}/

const eachHost = (code: Said['code']): string =>
  COMMAND.test(SENTENCES[code]) ? 'HOST' : render(say('hosts.each'))

const mergeValues = (values: readonly (string | number)[]): string | number => {
  const [first = ''] = values
  if (values.every((value) => value === first)) return first
  const numbers = values.filter((value) => typeof value === 'number')
  if (numbers.length === values.length)
    return `${String(Math.min(...numbers))} to ${String(Math.max(...numbers))}`
  return shortNames(values.flatMap((value) => String(value).split(', ')))
}

/** Merges similar messages into one. Differing hosts become "each", and differing numbers become a range. */
export const mergeSaid = (all: readonly [Said, ...Said[]]): Said => {
  const [first] = all
  if (!isKnownCode(first.code)) return first
  const names = Object.keys(first.args)
  const isOneHost = all.every(({ args }) => args['host'] === first.args['host'])
  return {
    code: first.code,
    args: Object.fromEntries(
      names.map((name) => [
        name,
        name === 'host' && !isOneHost
          ? eachHost(first.code)
          : mergeValues(all.map(({ args }) => args[name] ?? '')),
      ]),
    ),
  }
}

/** A group of items with similar messages, and their merged message. */
export type Alike<T> = About & { readonly all: readonly [T, ...T[]] }

/** Groups items whose messages are similar, in order of first appearance. */
export const groupAlike = <T>(
  items: readonly T[],
  about: (item: T) => About & { readonly apart?: string },
): readonly Alike<T>[] => {
  const groups = new Map<string, [T, ...T[]]>()
  for (const item of items) {
    const { said, apart = '' } = about(item)
    const key = `${apart} ${alikeKey(said)}`
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [item])
    else group.push(item)
  }
  return [...groups.values()].map((all) => {
    const [first, ...rest] = all
    return {
      all,
      said: mergeSaid([about(first).said, ...rest.map((item) => about(item).said)]),
      on: [...new Set(all.flatMap((item) => about(item).on))].toSorted(byName),
    }
  })
}

/** Formats a group's message, prefixed with the host names if the group has several items. */
export const renderAlike = ({ said, on, all }: Alike<unknown>): string =>
  all.length === 1 ? render(said) : `${shortNames(on)}: ${render(said)}`
