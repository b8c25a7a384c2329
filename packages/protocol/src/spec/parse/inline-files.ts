import { isObject } from '../../base/json.ts'

/** The contents of the files that a spec refers to, keyed by the name used in the spec. */
export type SpecFiles = Readonly<Record<string, string>>

type Fields = Readonly<Record<string, unknown>>

const withManifest = (addon: Fields, files: SpecFiles): Fields => {
  const name = addon['manifest']
  return typeof name === 'string' && Object.hasOwn(files, name) ? { ...addon, manifest: files[name] } : addon
}

/** Replaces a file's `from` with its content. If that isn't possible, `from` stays for validation to report. */
const withContent = (file: Fields, files: SpecFiles): Fields => {
  const { from, ...rest } = file
  if (typeof from !== 'string' || 'content' in file) return file
  return Object.hasOwn(files, from) ? { ...rest, content: files[from] } : { ...file, content: '' }
}

const mapList = (spec: Fields, key: string, map: (item: Fields) => Fields): Fields => {
  const list = spec[key]
  return Array.isArray(list)
    ? { ...spec, [key]: list.map((item: unknown) => (isObject(item) ? map(item) : item)) }
    : spec
}

/**
 * Replaces each file name in a spec, under `addons[].manifest` and `files[].from`, with the file's content.
 * The result is what gets validated, approved and stored.
 */
export const inlineSpecFiles = (spec: unknown, files: SpecFiles): unknown => {
  if (!isObject(spec)) return spec
  const withManifests = mapList(spec, 'addons', (addon) => withManifest(addon, files))
  return mapList(withManifests, 'files', (file) => withContent(file, files))
}
