import { textDigest, isObject } from '@drover/protocol'
import { parse } from 'yaml'
import type { Settings } from '../../core/templates/applied-changes.ts'
import type { TemplateRevision } from '../../core/templates/template.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'

type Entry = readonly [path: string, value: unknown]

/** These say which boxes a template has, and not what they run. */
const HEADER_FIELDS = ['template', 'select', 'cluster']

const keyOfItem = (item: unknown): unknown => (isObject(item) ? (item['name'] ?? item['path']) : undefined)

/** Splits a value into its leaves. A list is one leaf, unless its items have names, as add-ons and files do. */
const leavesOf = (path: string, value: unknown): readonly Entry[] => {
  const keys = Array.isArray(value) ? value.map(keyOfItem) : []
  const isNamedList = keys.every((key) => typeof key === 'string') && new Set(keys).size === keys.length
  const children = Array.isArray(value)
    ? keys.filter(() => isNamedList).map((key, at): Entry => [String(key), value[at]])
    : Object.entries(isObject(value) ? value : {})
  return children.length === 0
    ? [[path, value]]
    : children.flatMap(([key, child]) => leavesOf(`${path}.${key}`, child))
}

/** Returns a revision's settings with their placeholders, so that they are the same for all its boxes. */
export const settingsOf = memoizeByIdentity(
  ({ text, files, version, secrets }: TemplateRevision): Settings => {
    const fields: unknown = parse(text, { schema: 'failsafe', logLevel: 'silent' })
    const entries: readonly Entry[] = [
      ...Object.entries(isObject(fields) ? fields : {})
        .filter(([field]) => !HEADER_FIELDS.includes(field))
        .flatMap(([field, value]) => leavesOf(field, value)),
      ['k3s.version', version],
      ...Object.entries(files).map(([name, content]): Entry => [`the file ${name}`, content]),
      ...Object.entries(secrets).map(([name, revision]): Entry => [`the secret ${name}`, revision]),
    ]
    return Object.fromEntries(
      entries.map(([path, value]) => [path, textDigest(JSON.stringify(value)).slice(0, 12)]),
    )
  },
)
