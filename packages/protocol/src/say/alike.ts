import type { Said } from '../said.ts'
import { isKnownCode, say, render } from './render.ts'
import { byName, shortNames } from './host-names.ts'
import { SENTENCES } from './sentences.ts'

/** An explanation and the hosts that it is about. */
export type About = { readonly said: Said; readonly on: readonly string[] }

/** Arguments that name hosts or their addresses; of what is alike they are put together. */
const LISTS: readonly string[] = ['witnesses', 'hosts', 'others', 'ip']

/** What must be equal for two explanations to be one: all but the host, numbers, and lists of hosts. */
export const alikeKey = ({ code, args, text }: Said): string =>
  JSON.stringify([
    isKnownCode(code) ? code : (text ?? code),
    ...Object.entries(args)
      .filter(([name, value]) => name !== 'host' && typeof value !== 'number' && !LISTS.includes(name))
      .toSorted(([a], [b]) => (a < b ? -1 : 1)),
  ])

/** Sentences with a command that names the host: there it is a place to fill in. */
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

/** One explanation for several that are alike: of the host it says «each», of numbers from which to which. */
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

/** Things that are alike, with one explanation for all of them. */
export type Alike<T> = About & { readonly all: readonly [T, ...T[]] }

/** Puts together what is alike, in the order of the first of each. */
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

/** The sentence for people; where it is about several hosts they are named first. */
export const renderAlike = ({ said, on, all }: Alike<unknown>): string =>
  all.length === 1 ? render(said) : `${shortNames(on)}: ${render(said)}`
