// Writes a change of a spec into its text. Only the characters of changed values are touched, so the comments,
// the layout and the omitted defaults stay as the user wrote them.
import {
  isCollection,
  isMap,
  isPair,
  isScalar,
  isSeq,
  type Node,
  parseDocument,
  stringify,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml'
import { isObject, isSameJson } from '../base/json.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'
import { shortenSpec } from './normalize/shorten-section.ts'
import { expandShorthand } from './normalize/shorthands.ts'

type Edit = { readonly from: number; readonly to: number; readonly text: string }

/** `short` is `after` without its defaults. */
type Change = {
  readonly path: string
  readonly before: unknown
  readonly after: unknown
  readonly short: unknown
}

/** The edits of each item of a collection, or null to remove it, and the text of the items to append. */
type ItemChanges = { readonly items: readonly (readonly Edit[] | null)[]; readonly added: readonly string[] }

const fieldOf = (value: unknown, key: string | number): unknown => Reflect.get(Object(value) as object, key)

const childOf = (change: Change, key: string | number, newKey = key): Change => ({
  path: change.path === '' ? String(key) : `${change.path}.${String(key)}`,
  before: fieldOf(change.before, key),
  after: fieldOf(change.after, newKey),
  short: fieldOf(change.short, newKey) ?? fieldOf(change.after, newKey),
})

const toFlowYaml = (value: unknown, like?: unknown): string =>
  stringify([value], {
    collectionStyle: 'flow',
    flowCollectionPadding: false,
    lineWidth: 0,
    defaultKeyType: 'PLAIN',
    defaultStringType: isScalar(like) && like.type?.startsWith('QUOTE') === true ? like.type : 'PLAIN',
  })
    .trim()
    .slice(1, -1)

const isBlock = (node: unknown): node is YAMLMap | YAMLSeq => isCollection(node) && node.flow !== true

const startOf = (node: unknown): number =>
  isPair(node) ? startOf(node.key) : ((node as Node).range?.[0] ?? 0)

/** The range of a block would include the comments that follow it. */
const endOf = (text: string, node: unknown): number => {
  if (isPair(node)) return endOf(text, node.value ?? node.key)
  if (isBlock(node)) return endOf(text, node.items.at(-1))
  const [from = 0, to = 0] = (node as Node).range ?? []
  return from + text.slice(from, to).trimEnd().length
}

const lineStartOf = (text: string, node: unknown): number => text.lastIndexOf('\n', startOf(node)) + 1
const lineEndOf = (text: string, node: unknown): number => text.indexOf('\n', endOf(text, node)) + 1

const replaceNode = (text: string, node: unknown, value: unknown): Edit => {
  const from = startOf(node)
  const to = endOf(text, node)
  // A key's block list needs no indent, and its empty value no space.
  const space = from === to || (isSeq(node) && isBlock(node)) ? ' ' : ''
  const isCommaList = isScalar(node) && from < to && Array.isArray(value) && !value.some(isObject)
  return { from, to, text: `${space}${toFlowYaml(isCommaList ? value.join(', ') : value, node)}` }
}

const editBlock = (text: string, node: YAMLMap | YAMLSeq, { items, added }: ItemChanges): readonly Edit[] => {
  const indent = ' '.repeat(startOf(node) - lineStartOf(text, node)) + (isSeq(node) ? '- ' : '')
  const lineEnd = text.includes('\r\n') ? '\r\n' : '\n'
  const end = lineEndOf(text, node)
  return [
    ...node.items.flatMap(
      (item, at) => items[at] ?? { from: lineStartOf(text, item), to: lineEndOf(text, item), text: '' },
    ),
    { from: end, to: end, text: added.map((item) => `${indent}${item}${lineEnd}`).join('') },
  ]
}

const editFlow = (text: string, node: YAMLMap | YAMLSeq, { items, added }: ItemChanges): readonly Edit[] => {
  const lastKept = items.findLastIndex((edits) => edits !== null)
  const end = endOf(text, node.items.at(-1))
  return [
    ...node.items
      .slice(0, lastKept + 1)
      .flatMap((item, at) => items[at] ?? { from: startOf(item), to: startOf(node.items[at + 1]), text: '' }),
    { from: endOf(text, node.items[lastKept]), to: end, text: added.map((item) => `, ${item}`).join('') },
  ]
}

/** A field that the text omits is a default, and stays omitted. A section may move to a new key. */
const changeFields = (text: string, { items }: YAMLMap, change: Change): ItemChanges => {
  const newKeys = new Set(
    Object.keys(Object(change.after) as object).filter(
      (key) => childOf(change, key).before === undefined && items.every((item) => String(item.key) !== key),
    ),
  )
  const edits = items.map(({ key, value }) => {
    const field = childOf(change, String(key))
    if (field.after !== undefined || field.before === undefined) return editNode(text, value, field)
    const newKey = newKeys.values().find((one) => isObject(fieldOf(change.after, one)))
    if (newKey === undefined || !change.path.startsWith('nodes')) return null
    newKeys.delete(newKey)
    return [replaceNode(text, key, newKey), ...editNode(text, value, childOf(change, String(key), newKey))]
  })
  const added = [...newKeys].map((key) => `${toFlowYaml(key)}: ${toFlowYaml(childOf(change, key).short)}`)
  return { items: edits, added }
}

/** A changed item is removed while the list is too long, and otherwise edited in its place. */
const changeItems = (text: string, { items }: YAMLSeq, change: Change): ItemChanges => {
  const after = change.after as readonly unknown[]
  let next = 0
  const edits = items.map((item, at) => {
    const own = childOf(change, at, next)
    if (!isSameJson(own.before, own.after) && items.length - at > after.length - next) return null
    next += 1
    return editNode(text, item, own)
  })
  return { items: edits, added: after.slice(next).map((item) => toFlowYaml(item)) }
}

const changeCollection = (text: string, node: YAMLMap | YAMLSeq, change: Change): ItemChanges | null => {
  if (isMap(node)) return isObject(change.after) ? changeFields(text, node, change) : null
  return Array.isArray(change.after) ? changeItems(text, node, change) : null
}

/** Returns the field that a shorthand such as `servers: [a, b]` stands for, if the new value has no other. */
const shorthandFieldOf = (node: unknown, { path, short }: Change): string | undefined => {
  if (isMap(node) || !isObject(short)) return undefined
  const expanded = expandShorthand(path, (node as Node).toJSON())
  const fields = Object.keys({ ...(isObject(expanded) && expanded), ...short })
  return isObject(expanded) && fields.length === 1 ? fields[0] : undefined
}

const editNode = (text: string, node: unknown, change: Change): readonly Edit[] => {
  if (node === null || isSameJson(change.before, change.after)) return []
  const field = shorthandFieldOf(node, change)
  if (field !== undefined) return editNode(text, node, childOf(change, field))
  if (isCollection(node)) {
    const changes = changeCollection(text, node, change) ?? { items: [], added: [] }
    const keepsItems = changes.items.some((edits) => edits !== null)
    if (isBlock(node) && (keepsItems || changes.added.length > 0)) return editBlock(text, node, changes)
    if (keepsItems) return editFlow(text, node, changes)
  }
  return [replaceNode(text, node, change.short)]
}

/** Unusual YAML can defeat this, so the caller must parse the result before it trusts it. */
export const editSpecText = (original: string, before: ClusterSpec, after: ClusterSpec): string => {
  const text = original.endsWith('\n') ? original : `${original}\n`
  const { contents } = parseDocument(text, { uniqueKeys: false, logLevel: 'silent' })
  return editNode(text, contents, { path: '', before, after, short: shortenSpec(after) }).reduceRight(
    (rest, edit) => `${rest.slice(0, edit.from)}${edit.text}${rest.slice(edit.to)}`,
    text,
  )
}
