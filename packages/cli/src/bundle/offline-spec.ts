import { type AddonSpec, AddonSpecSchema, K3sVersionSchema, normalizePastedYaml } from '@drover/protocol'
import { expandChartFields, type SpecFiles } from '@drover/protocol/spec'
import { type Document, isMap, isSeq, parseDocument, visit, type YAMLMap, type YAMLSeq } from 'yaml'
import * as z from 'zod'
import { CliError } from '../cli-error.ts'
import { inlineFiles } from '../input/read-manifests.ts'
import type { ReleaseFile } from './release-files.ts'

/** Finds a duplicate key in linear time. The YAML library's own check is quadratic. */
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
  const document = parseDocument(normalizePastedYaml(text), { prettyErrors: false, uniqueKeys: false })
  const fault = document.errors[0] ?? duplicateKeyIn(document)
  if (fault !== undefined || !isMap(document.contents))
    throw new CliError(2, `the spec can't be read: ${fault?.message ?? 'it has no fields'}`, {
      remedy: 'To find the line: drover plan -f SPEC',
    })
  return document
}

/**
 * Returns the spec's k3s version. It must be an exact release, because a bundle holds the files of one
 * release.
 */
export const k3sVersionInSpec = (text: string): string => {
  const given: unknown = documentOf(text).getIn(['k3s', 'version'])
  const versionText = typeof given === 'string' || typeof given === 'number' ? String(given) : 'missing'
  const version = K3sVersionSchema.safeParse(given)
  if (version.success) return version.data
  throw new CliError(2, `k3s.version is ${versionText}, and a bundle has the files of one release`, {
    remedy: 'Put a complete release tag there, such as v1.36.2+k3s1: drover get versions lists them.',
  })
}

/** Returns the spec's add-ons as YAML maps, expanding the shorthand of a bare name. */
const addonMaps = (document: Document): readonly YAMLMap[] => {
  const given: unknown = document.get('addons')
  if (given === undefined || given === null) return []
  const addons: YAMLSeq = isSeq(given) ? given : document.createNode([given])
  addons.items = addons.items.map((item) => (isMap(item) ? item : document.createNode({ name: item })))
  document.set('addons', addons)
  return addons.items.filter((item) => isMap(item))
}

const BundledAddonSchema = z.object(AddonSpecSchema.omit({ pool: true, email: true }).shape)

/** Returns the spec's add-ons, with only the fields that determine their charts and images. */
export const addonsInSpec = (text: string, files: SpecFiles): readonly AddonSpec[] => {
  const document = documentOf(text)
  const faultsInFiles = expandChartFields(document, files).map(
    ({ path, reason }) => `${path.join('.')} ${reason}`,
  )
  if (faultsInFiles.length > 0)
    throw new CliError(2, faultsInFiles.join('; '), { remedy: 'To find the line: drover plan -f SPEC' })
  return addonMaps(document).map((item, at) => {
    const addon = BundledAddonSchema.safeParse(item.toJS(document))
    if (addon.success) return addon.data
    const faults = addon.error.issues.map(
      ({ path, message }) => `addons[${String(at)}].${path.join('.')} ${message}`,
    )
    throw new CliError(2, faults.join('; '), { remedy: 'To find the line: drover plan -f SPEC' })
  })
}

/** Returns true if the spec has a virtual IP managed by kube-vip. */
export const hasKubeVip = (text: string): boolean => {
  const vip: unknown = documentOf(text).get('vip')
  return vip !== undefined && !(isMap(vip) && vip.get('by') === 'keepalived')
}

/** Returns the name of an add-on's chart file in a bundle. */
export const chartFileName = (addon: string): string => `chart-${addon}.tgz`

/**
 * The files that an air-gapped spec refers to: release files, and the contents of the add-ons' manifest
 * files.
 */
export type BundledFiles = {
  readonly files: readonly ReleaseFile[]
  readonly manifests: Readonly<Record<string, string>>
}

/**
 * Rewrites a spec for air-gapped use: points it at the bundled artifacts and inlines its manifests.
 * Everything else is preserved, including comments.
 */
export const toOfflineSpec = (text: string, { files, manifests }: BundledFiles): string => {
  const document = documentOf(text)
  document.setIn(['k3s', 'origin'], 'cache')
  for (const { arch, name, sha256 } of files.filter(({ kind }) => kind === 'images')) {
    const before: unknown = document.getIn(['k3s', 'images', arch])
    const others = (isSeq(before) ? before.items : []).filter(
      (item) => !(isMap(item) && item.get('name') === name),
    )
    document.setIn(['k3s', 'images', arch], document.createNode([...others, { name, sha256 }]))
  }
  inlineFiles(document, manifests)
  for (const item of addonMaps(document)) {
    const chart = files.find(({ name }) => name === chartFileName(String(item.get('name'))))
    if (chart === undefined) continue
    item.set('chart', `sha256:${chart.sha256}`)
    for (const field of ['repository', 'auth', 'ca', 'plainHttp']) item.delete(field)
  }
  return document.toString({ lineWidth: 0 })
}
