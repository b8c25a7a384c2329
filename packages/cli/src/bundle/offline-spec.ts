import { type AddonSpec, AddonSpecSchema, K3sVersionSchema, plainText } from '@drover/protocol'
import { type Document, isMap, isSeq, parseDocument, visit, type YAMLMap, type YAMLSeq } from 'yaml'
import * as z from 'zod'
import { CliError } from '../cli-error.ts'
import type { ReleaseFile } from './release-files.ts'

/** The library's own check compares each key with every other. */
const duplicateKeyIn = (document: Document): { readonly message: string } | undefined => {
  let found: string | undefined
  visit(document, {
    Map: (_key, { items }) => {
      const seen = new Set<string>()
      found ??= items.map(({ key }) => String(key)).find((key) => seen.size === seen.add(key).size)
    },
  })
  return found === undefined ? undefined : { message: `the key ${found} is used twice` }
}

const documentOf = (text: string): Document => {
  const document = parseDocument(plainText(text), { prettyErrors: false, uniqueKeys: false })
  const fault = document.errors[0] ?? duplicateKeyIn(document)
  if (fault !== undefined || !isMap(document.contents))
    throw new CliError(2, `the spec can't be read: ${fault?.message ?? 'it has no fields'}`, {
      remedy: 'drover plan -f SPEC says where.',
    })
  return document
}

/** The release that a spec names; a bundle has the files of one. */
export const versionIn = (text: string): string => {
  const given: unknown = documentOf(text).getIn(['k3s', 'version'])
  const said = typeof given === 'string' || typeof given === 'number' ? String(given) : 'missing'
  const version = K3sVersionSchema.safeParse(given)
  if (version.success) return version.data
  throw new CliError(2, `k3s.version is ${said}, and a bundle has the files of one release`, {
    remedy: 'Put a complete release tag there, such as v1.36.2+k3s1: drover get versions lists them.',
  })
}

/** The add-ons of a document, each made a map of its fields: a word alone is short for its name. */
const addonMaps = (document: Document): readonly YAMLMap[] => {
  const given: unknown = document.get('addons')
  if (given === undefined || given === null) return []
  const addons: YAMLSeq = isSeq(given) ? given : document.createNode([given])
  addons.items = addons.items.map((item) => (isMap(item) ? item : document.createNode({ name: item })))
  document.set('addons', addons)
  return addons.items.filter((item) => isMap(item))
}

const PackedSchema = z.object(AddonSpecSchema.omit({ pool: true, email: true }).shape)

/** The add-ons of a spec, with the fields that say what they are made of. */
export const addonsIn = (text: string): readonly AddonSpec[] => {
  const document = documentOf(text)
  return addonMaps(document).map((item, at) => {
    const addon = PackedSchema.safeParse(item.toJS(document))
    if (addon.success) return addon.data
    const faults = addon.error.issues.map(
      ({ path, message }) => `addons[${String(at)}].${path.join('.')} ${message}`,
    )
    throw new CliError(2, faults.join('; '), { remedy: 'drover plan -f SPEC says where.' })
  })
}

/** True where a spec has kube-vip keep an address. */
export const hasKubeVip = (text: string): boolean => {
  const vip: unknown = documentOf(text).get('vip')
  return vip !== undefined && !(isMap(vip) && vip.get('by') === 'keepalived')
}

/** The file of a bundle that has the chart of an add-on. */
export const chartName = (addon: string): string => `chart-${addon}.tgz`

/** What a spec gets: files of a release, and contents of the files that its add-ons name. */
export type Brought = {
  readonly files: readonly ReleaseFile[]
  readonly beside: Readonly<Record<string, string>>
}

/** The spec for where the Internet is not, with all that it names in it: everything else stays, comments too. */
export const offlineSpec = (text: string, { files, beside }: Brought): string => {
  const document = documentOf(text)
  document.setIn(['k3s', 'origin'], 'cache')
  for (const { arch, name, sha256 } of files.filter(({ kind }) => kind === 'images')) {
    const before: unknown = document.getIn(['k3s', 'images', arch])
    const others = (isSeq(before) ? before.items : []).filter(
      (item) => !(isMap(item) && item.get('name') === name),
    )
    document.setIn(['k3s', 'images', arch], document.createNode([...others, { name, sha256 }]))
  }
  for (const item of addonMaps(document)) {
    const content = beside[String(item.get('manifest'))]
    if (content !== undefined) item.set('manifest', content)
    const chart = files.find(({ name }) => name === chartName(String(item.get('name'))))
    if (chart !== undefined) item.set('chart', `sha256:${chart.sha256}`)
  }
  return document.toString({ lineWidth: 0 })
}
