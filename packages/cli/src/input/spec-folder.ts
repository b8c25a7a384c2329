import { type Dirent, readdirSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, parse, resolve } from 'node:path'
import { compareNames, isObject, normalizePastedYaml, tryOr, tryParseJson } from '@drover/protocol'
import { sizeLimitError } from '@drover/protocol/spec'
import { isMap, parseDocument } from 'yaml'
import { CliError } from '../cli-error.ts'
import { filesNamedIn } from './read-manifests.ts'
import { readTextFile, withReadErrors } from './read-text.ts'

/**
 * `ignored` are the YAML files that are neither specs nor manifests, and that no spec names. `links` are the
 * links to other folders, which aren't searched.
 */
export type SpecFolder = {
  readonly specs: readonly string[]
  readonly ignored: readonly string[]
  readonly links: readonly string[]
}

/** Four times the largest spec. A larger file is never read. */
const MAX_READ_BYTES = 1_048_576
/** Guards against a mistake such as naming the home folder. */
const MAX_ENTRIES = 50_000

export const isFolder = (path: string): boolean =>
  path !== '-' && tryOr(() => statSync(path).isDirectory(), false)

const readFolder = (folder: string): readonly Dirent[] =>
  withReadErrors(
    `the folder ${folder}`,
    () => readdirSync(folder, { withFileTypes: true }),
    'Check its permissions, then run the command again.',
  )

const tooLargeError = (folder: string): CliError =>
  new CliError(2, `${folder} has too many files to be a folder of specs`, {
    remedy: 'Name a spec file, or the folder that has only your specs and their files.',
  })

/** Links to folders aren't followed, because they can form a loop. */
const listFiles = (top: string): { readonly files: readonly string[]; readonly links: readonly string[] } => {
  if (realPathOf(top) === parse(resolve(top)).root) throw tooLargeError(top)
  const folders: string[] = [top]
  const files: string[] = []
  const links: string[] = []
  let count = 0
  for (const folder of folders) {
    const entries = readFolder(folder).filter(({ name }) => !name.startsWith('.') && name !== 'node_modules')
    count += entries.length
    if (count > MAX_ENTRIES) throw tooLargeError(top)
    for (const entry of entries) {
      const path = join(folder, entry.name)
      if (entry.isDirectory()) folders.push(path)
      else if (entry.isSymbolicLink() && isFolder(path)) links.push(path)
      else if (/\.(?:ya?ml|json)$/i.test(entry.name)) files.push(path)
    }
  }
  const searched = new Set(links.length === 0 ? [] : folders.map(realPathOf))
  return { files, links: links.filter((link) => !searched.has(realPathOf(link))) }
}

const realPathOf = (path: string): string => tryOr(() => realpathSync(path), null) ?? resolve(path)

const readText = (path: string): string | null =>
  tryOr(() => (statSync(path).isFile() && !isLarge(path) ? readTextFile(path) : null), null)

const isLarge = (path: string): boolean => tryOr(() => statSync(path).size > MAX_READ_BYTES, false)

const isManifest = (text: string): boolean => /^apiVersion\s*:/m.test(text) && !/^cluster\s*:/m.test(text)

const isBrokenJsonSpec = (text: string): boolean => /"cluster"\s*:/.test(text) && tryParseJson(text) === null

type Kind = 'spec' | 'manifest' | 'other'

/** Returns a file's outermost keys. One that is too costly to parse is only searched for them. */
const outlineOf = (text: string): { readonly keys: readonly string[]; readonly isBroken: boolean } => {
  if (sizeLimitError(text) !== null) {
    const json = tryParseJson(text)
    return { keys: isObject(json) ? Object.keys(json) : (text.match(/^\w+(?= *:)/gm) ?? []), isBroken: false }
  }
  const { contents, errors } = parseDocument(text, { uniqueKeys: false, logLevel: 'silent' })
  return {
    keys: isMap(contents) ? contents.items.map(({ key }) => String(key)) : [],
    isBroken: errors.length > 0,
  }
}

/** A YAML file that is empty or doesn't parse counts as a spec, so that its error is reported. */
const kindOfText = (path: string, text: string): Kind => {
  const { keys, isBroken } = outlineOf(normalizePastedYaml(text))
  if (keys.some((key) => /^(?:cluster|k3s|servers)$/i.test(key))) return 'spec'
  if (/\.json$/i.test(path)) return isBrokenJsonSpec(text) ? 'spec' : 'manifest'
  if (isManifest(text)) return 'manifest'
  return isBroken || text.trim() === '' || /^cluster\b/m.test(text) ? 'spec' : 'other'
}

/** A file that can't be read counts as a spec too. */
const kindOf = (path: string, text: string | null): Kind => {
  if (text !== null) return kindOfText(path, text)
  return isLarge(path) ? 'other' : 'spec'
}

/** Finds the specs in a folder and its subfolders. Throws if there are none. */
export const findSpecs = (folder: string): SpecFolder => {
  const { files: paths, links } = listFiles(folder)
  const files = paths.toSorted(compareNames).map((path) => {
    const text = readText(path)
    return { path, real: realPathOf(path), text, kind: kindOf(path, text) }
  })
  const named = new Set(
    files.flatMap(({ path, real, text, kind }) =>
      filesNamedIn(kind === 'spec' && text !== null && sizeLimitError(text) === null ? text : '')
        .map(({ name }) => realPathOf(resolve(dirname(path), name)))
        .filter((other) => other !== real),
    ),
  )
  const pathsOf = (wanted: Kind): readonly string[] =>
    files.filter(({ kind, real }) => kind === wanted && !named.has(real)).map(({ path }) => path)
  const specs = pathsOf('spec')
  if (specs.length === 0)
    throw new CliError(2, `there are no specs in the folder ${folder}`, {
      remedy: 'A spec is a .yaml file with a line such as cluster: home. To get one: drover get spec CLUSTER',
    })
  return { specs, ignored: pathsOf('other'), links }
}
