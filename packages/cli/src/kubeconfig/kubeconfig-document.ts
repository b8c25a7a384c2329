import { type Document, isMap, isSeq, parse, parseDocument, Scalar, visit, YAMLSeq } from 'yaml'
import * as z from 'zod'
import { tryOr, tryParseJson } from '@drover/protocol'

/** The three lists of a kubeconfig, each with the key under which an entry has its settings. */
export const SECTIONS = { clusters: 'cluster', users: 'user', contexts: 'context' } as const
export type Section = keyof typeof SECTIONS

export type Settings = Readonly<Record<string, unknown>>
export type Entry = { readonly name: string; readonly settings: Settings }
export type KubeconfigEntries = Readonly<Record<Section, readonly Entry[]>>

/** A parsed kubeconfig that can be edited without losing its comments. */
export type KubeconfigDocument = KubeconfigEntries & {
  readonly text: string
  readonly yaml: Document
  readonly currentContext: string
}

// Documents are parsed with YAML's failsafe schema, which keeps every scalar as it was written.
const NullSchema = z.enum(['', '~', 'null']).nullish()
const SettingsSchema = z.record(z.string(), z.unknown())
const ListSchema = z.union([
  NullSchema.transform(() => []),
  z.array(z.looseObject({ name: z.string().default('') })),
])
const KubeconfigSchema = z.looseObject({
  kind: z.enum(['Config', '']).optional(),
  'current-context': z.string().nullish(),
  clusters: ListSchema.optional(),
  users: ListSchema.optional(),
  contexts: ListSchema.optional(),
})
const KNOWN_KEYS = new Set([
  ...Object.keys(KubeconfigSchema.shape),
  'apiVersion',
  'preferences',
  'extensions',
])

/** Null if an alias has no anchor. */
const contentOf = (yaml: Document): unknown => tryOr((): unknown => yaml.toJS() || {}, null)

/** Parses a kubeconfig, or says why the text isn't one. An empty text is an empty kubeconfig, as for kubectl. */
export const parseKubeconfig = (text: string): KubeconfigDocument | { readonly problem: string } => {
  // kubectl takes a lone CR as a line end, and this parser doesn't.
  const yaml = parseDocument(text.replaceAll(/\r(?!\n)/g, '\n'), {
    schema: 'failsafe',
    merge: true,
    logLevel: 'error',
  })
  const [error] = yaml.errors
  // The parser's own message quotes the line, which may hold a key.
  if (error !== undefined) return { problem: `invalid YAML in line ${String(error.linePos?.[0].line ?? 1)}` }
  const { data, error: invalid } = KubeconfigSchema.safeParse(contentOf(yaml))
  if (data === undefined) return { problem: `unexpected ${String(invalid.issues[0]?.path[0] ?? 'content')}` }
  const foreign = Object.keys(data).find((key) => !KNOWN_KEYS.has(key))
  if (data.kind !== 'Config' && foreign !== undefined)
    return { problem: `unexpected field ${JSON.stringify(foreign.slice(0, 40))}` }
  const entries = (section: Section): Entry[] =>
    (data[section] ?? []).map((item) => ({
      name: item.name,
      settings: SettingsSchema.safeParse(item[SECTIONS[section]]).data ?? {},
    }))
  return {
    text,
    yaml,
    currentContext: data['current-context'] ?? '',
    clusters: entries('clusters'),
    users: entries('users'),
    contexts: entries('contexts'),
  }
}

/** Creates a node, and quotes the strings that kubectl would read as another type, such as `no` or `123`. */
const createNode = (yaml: Document, value: unknown): unknown => {
  const node = yaml.createNode(value)
  visit(node, {
    Scalar: (_, scalar) => {
      const text = String(scalar.value)
      if (!/^\w[\w@:/+=.-]*$/.test(text) || parse(text, { version: '1.1' }) !== text)
        scalar.type = Scalar.QUOTE_DOUBLE
    },
  })
  return node
}

export const setField = ({ yaml }: KubeconfigDocument, key: string, value: string): void => {
  if (!isMap(yaml.contents)) {
    yaml.contents = yaml.createNode({ apiVersion: 'v1', kind: 'Config' })
  }
  const comment = (yaml.get(key, true) as Scalar | undefined)?.comment ?? null
  yaml.set(key, Object.assign(createNode(yaml, value) as Scalar, { comment }))
}

const ensureList = (document: KubeconfigDocument, section: Section): YAMLSeq => {
  const { yaml } = document
  if (!isMap(yaml.contents) || yaml.contents.items.length === 0) setField(document, 'kind', 'Config')
  const found = yaml.get(section)
  const list = isSeq(found) ? found : new YAMLSeq()
  if (list !== found) yaml.set(section, list)
  if (list.items.length === 0) list.flow = false
  return list
}

/** Adds an entry, or gives the entry of that name these settings. Unchanged settings keep their comments. */
export const setEntry = (document: KubeconfigDocument, section: Section, entry: Entry): void => {
  const { yaml } = document
  const list = ensureList(document, section)
  const index = document[section].findIndex(({ name }) => name === entry.name)
  const old = document[section][index]?.settings
  const settings = list.getIn([index, SECTIONS[section]])
  if (old === undefined || !isMap(settings)) {
    const node = createNode(yaml, { name: entry.name, [SECTIONS[section]]: entry.settings })
    list.items.splice(old === undefined ? list.items.length : index, 1, node)
    return
  }
  for (const key of Object.keys(old).filter((one) => !(one in entry.settings))) settings.delete(key)
  for (const [key, value] of Object.entries(entry.settings))
    if (value !== old[key]) settings.set(key, createNode(yaml, value))
}

/** Removes the clusters, users and contexts with these names. No entry may be set afterwards. */
export const removeEntries = ({ yaml }: KubeconfigDocument, names: readonly string[]): void => {
  for (const list of Object.keys(SECTIONS).map((section) => yaml.get(section)))
    if (isSeq(list))
      list.items = list.items.filter((item) => !isMap(item) || !names.includes(String(item.get('name'))))
}

const isJson = (text: string): boolean => Object.keys(tryParseJson(text) ?? {}).length > 0

/** Renders an edited kubeconfig in the style of the original: JSON or YAML, its list indent and line ends. */
export const renderDocument = ({ text, yaml }: KubeconfigDocument): string => {
  const indentSeq = /^(?:clusters|users|contexts):.*\r?\n(?:\s*#.*\r?\n)* +- /m.test(text)
  const rendered = yaml.toString({ lineWidth: 0, indentSeq }).replaceAll('\r\n', '\n')
  const styled = isJson(text) ? `${JSON.stringify(parse(rendered), null, 2)}\n` : rendered
  return text.includes('\r\n') ? styled.replaceAll('\n', '\r\n') : styled
}
