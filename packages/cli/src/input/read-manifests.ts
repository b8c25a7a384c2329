import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path'
import { MANIFEST_TOO_LONG, MAX_MANIFEST_CHARS, MAX_SPEC_REQUEST_BYTES } from '@drover/protocol'
import { MAX_FILE_CHARS } from '@drover/protocol/files'
import { CHART_FILE_NAMES } from '@drover/protocol/spec'
import { type Document, isMap, isSeq, parseDocument, Scalar, type YAMLMap } from 'yaml'
import { CliError } from '../cli-error.ts'
import { decodeInput, withReadErrors } from './read-text.ts'

const FILE_NAMES = {
  ...CHART_FILE_NAMES,
  manifest: /^[^\n]{1,300}\.(?:ya?ml|json)$/i,
  from: /^[^\n]{1,300}$/,
} as const

/** A file that a spec names, as an add-on's `manifest`, `values` or `ca`, or under `files` with `from`. */
export type NamedSpecFile = { readonly name: string; readonly field: keyof typeof FILE_NAMES }

/** The entries of a list in a spec. A single entry may be written without the list. */
const entriesOf = (document: Document, key: string): readonly YAMLMap[] => {
  const list = document.get(key)
  return (isSeq(list) ? list.items : [list]).filter((item) => isMap(item))
}

const fileNameIn = (entry: YAMLMap, field: NamedSpecFile['field']): string | null => {
  const name: unknown = entry.get(field)
  return typeof name === 'string' && FILE_NAMES[field].test(name) ? name : null
}

const referencesIn = (document: Document): readonly (NamedSpecFile & { readonly entry: YAMLMap })[] =>
  (
    [
      ['addons', 'manifest'],
      ['addons', 'values'],
      ['addons', 'ca'],
      ['files', 'from'],
    ] as const
  ).flatMap(([key, field]) =>
    entriesOf(document, key).flatMap((entry) => {
      const name = fileNameIn(entry, field)
      return name === null ? [] : [{ name, field, entry }]
    }),
  )

export const filesNamedIn = (text: string): readonly NamedSpecFile[] =>
  referencesIn(parseDocument(text, { prettyErrors: false, uniqueKeys: false, logLevel: 'silent' }))

/** Puts the contents of files in place of their names, so that the spec can be used in any folder. */
export const inlineFiles = (document: Document, files: Readonly<Record<string, string>>): void => {
  for (const { name, field, entry } of referencesIn(document)) {
    if (!Object.hasOwn(files, name)) continue
    if (field === 'from') entry.delete(field)
    entry.set(field === 'from' ? 'content' : field, new Scalar(files[name]))
  }
}

const FILE_KINDS = {
  manifest: { as: 'as a manifest', max: MAX_MANIFEST_CHARS, tooLong: MANIFEST_TOO_LONG },
  values: {
    as: 'as values',
    max: MAX_MANIFEST_CHARS,
    tooLong: 'is larger than 512 KiB: keep only the values that you change',
  },
  ca: { as: 'as a CA', max: MAX_FILE_CHARS, tooLong: "is too large: give only the repository's CA" },
  from: {
    as: 'under files',
    max: MAX_FILE_CHARS,
    tooLong: 'is larger than 256 KiB, the limit for a file of a spec: copy it to the hosts yourself',
  },
} as const

/**
 * A file larger than this must exceed `MAX_MANIFEST_CHARS`, because UTF-8 needs at most three bytes per
 * UTF-16 code unit.
 */
const MAX_BYTES = 3 * MAX_MANIFEST_CHARS + 3

const repositoryOf = (folder: string): string | null => {
  if (existsSync(join(folder, '.git'))) return folder
  return dirname(folder) === folder ? null : repositoryOf(dirname(folder))
}

/**
 * Throws if a file is outside the spec's Git repository or, without a repository, the spec's folder. `from`
 * accepts any text file and every viewer can read a spec, so someone else's spec could otherwise expose
 * private files.
 */
const assertNearSpec = (folder: string, path: string, subject: string): void => {
  const repository = repositoryOf(realpathSync(folder))
  const way = relative(repository ?? realpathSync(folder), realpathSync(path))
  if (way.split(sep)[0] !== '..' && !isAbsolute(way)) return
  const place = repository === null ? 'folder' : 'Git repository'
  throw new CliError(2, `${subject}, is outside the spec's ${place}: copy it next to the spec`)
}

export const readNamedFile = (folder: string, { name, field }: NamedSpecFile): string => {
  const { as, max, tooLong } = FILE_KINDS[field]
  const path = resolve(folder, name)
  const subject = `${name}, which the spec names ${as}`
  return withReadErrors(subject, () => {
    const stats = statSync(path)
    if (!stats.isFile()) throw new CliError(2, `${subject}, isn't a file`)
    if (field === 'from') assertNearSpec(folder, path, subject)
    const text = stats.size > MAX_BYTES ? null : decodeInput(readFileSync(path), `${subject},`)
    if (text !== null && text.length <= max) return text
    throw new CliError(2, `${name} (${String(Math.ceil(stats.size / 1024))} KiB) ${tooLong}`)
  })
}

/** Returns the body of a request for a plan. */
export const specBodyOf = (spec: string, files: Readonly<Record<string, string>>) => ({
  spec,
  ...(Object.keys(files).length === 0 ? {} : { files }),
})

/**
 * Reads the manifests and other files that a spec names, relative to the spec's folder. The keys are the
 * paths as written in the spec.
 */
export const readManifestFiles = (text: string, folder: string): Readonly<Record<string, string>> => {
  const files = Object.fromEntries(filesNamedIn(text).map((file) => [file.name, readNamedFile(folder, file)]))
  const names = Object.keys(files)
  if (names.length > 0 && Buffer.byteLength(JSON.stringify({ spec: text, files })) > MAX_SPEC_REQUEST_BYTES)
    throw new CliError(
      2,
      `the spec and its manifests (${names.join(', ')}) are larger than 1 MiB together: install some of them with a HelmChart object or kubectl`,
    )
  return files
}
