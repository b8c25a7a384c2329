import type { Line } from './diff-lines.ts'
import { withoutSecrets } from './hide-secrets.ts'

const NEEDS_QUOTES = /^(?:true|false|null|\d*(?:\.\d+)?)$|^[^\w/]|: | #|[\s:]$|\p{C}/u

const scalarOf = (value: unknown): string =>
  typeof value === 'string' && !NEEDS_QUOTES.test(value) ? value : JSON.stringify(value)

/** Sorts keys, with `name` first because it identifies a list item. */
const byKey = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number =>
  Number(b === 'name') - Number(a === 'name') || (a < b ? -1 : 1)

const isScalar = (value: unknown): boolean =>
  typeof value !== 'object' || value === null || (Array.isArray(value) && value.length === 0)

const render = (value: unknown, indent: string): readonly string[] => {
  if (isScalar(value)) return [`${indent}${scalarOf(value)}`]
  if (Array.isArray(value))
    return value.flatMap((item) => {
      const [first = `${indent}  {}`, ...rest] = render(item, `${indent}  `)
      return [`${indent}- ${first.slice(indent.length + 2)}`, ...rest]
    })
  return Object.entries(value as object)
    .filter(([, field]) => field !== undefined)
    .toSorted(byKey)
    .flatMap(([key, field]) =>
      isScalar(field)
        ? [`${indent}${scalarOf(key)}: ${scalarOf(field)}`]
        : [`${indent}${scalarOf(key)}:`, ...render(field, `${indent}  `)],
    )
}

/** Renders data as YAML with sorted keys, so that equal data has equal lines. Helm values are hidden. */
export const dataLines = (value: unknown): readonly Line[] =>
  withoutSecrets(render(value, ''), { hidesValuesBelow: 'values' })

/** Objects in which any value may be a secret. It also finds them in a List and in JSON. */
const SECRET_KIND = /kind["']?\s*:\s*["']?\w*(?:Secret|HelmChart)/

const documentLines = (text: string): readonly Line[] => {
  const texts = text.trimEnd().split('\n')
  const lines = withoutSecrets(texts, { hidesAllValues: SECRET_KIND.test(text) })
  const kind = /^kind: (\w+)$/m.exec(text)?.[1] ?? ''
  const metadata = /^metadata:\n(?: .*\n?){1,50}/m.exec(text)?.[0] ?? ''
  const name = /^ {2}name: ["']?([\w.:-]+)/m.exec(metadata)?.[1] ?? ''
  const title = kind === '' ? '---' : `--- # ${kind} ${name}`.trimEnd()
  return [{ text: title, show: () => title, depth: -1 }, ...lines]
}

/** An ordinary manifest at the size limit has half as many lines. More would delay the coordinator. */
const MAX_MANIFEST_LINES = 30_000

/**
 * Splits a manifest into lines. Each object starts with a title, which is the parent of all its lines.
 * Returns null if there are too many to compare.
 */
export const manifestLines = (text: string): readonly Line[] | null =>
  text.split('\n', MAX_MANIFEST_LINES).length === MAX_MANIFEST_LINES
    ? null
    : text
        .replaceAll('\r\n', '\n')
        .split(/^---(?:\n|[ \t]+|$)/m)
        .filter((document) => document.trim() !== '')
        .flatMap(documentLines)

/** Splits one of a spec's files into lines. Returns null if there are too many to compare. */
export const fileLines = (text: string): readonly Line[] | null => {
  const texts = text === '' ? [] : text.trimEnd().split(/\r?\n/, MAX_MANIFEST_LINES)
  return texts.length === MAX_MANIFEST_LINES ? null : withoutSecrets(texts)
}
