import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { compareNames, normalizePastedYaml } from '@drover/protocol'
import { decodeText } from '@drover/protocol/node'
import { isMap, parseDocument } from 'yaml'
import { CliError, fileErrorText } from '../cli-error.ts'
import { filesNamedIn } from './read-manifests.ts'

/** `ignored` are the YAML files that are neither specs nor manifests, and that no spec names. */
export type SpecFolder = { readonly specs: readonly string[]; readonly ignored: readonly string[] }

/** A larger file can't be a spec or a manifest. Its start is enough to tell what it was meant to be. */
const MAX_PARSED_CHARS = 262_144

export const isFolder = (path: string): boolean => {
  try {
    return path !== '-' && statSync(path).isDirectory()
  } catch {
    return false
  }
}

/** Links to folders aren't followed, because they can form a loop. */
const listFiles = (folder: string): readonly string[] => {
  try {
    return readdirSync(folder, { withFileTypes: true })
      .filter(({ name }) => !name.startsWith('.') && name !== 'node_modules')
      .flatMap((entry) => {
        const path = join(folder, entry.name)
        if (entry.isDirectory()) return listFiles(path)
        return /\.(?:ya?ml|json)$/i.test(entry.name) && !isFolder(path) ? [path] : []
      })
  } catch (error) {
    if (error instanceof CliError) throw error
    throw new CliError(2, `can't read the folder ${folder}: ${fileErrorText(error)}`, {
      remedy: 'Check its permissions, then run the command again.',
    })
  }
}

const realPathOf = (path: string): string => {
  try {
    return realpathSync(path)
  } catch {
    return resolve(path)
  }
}

const readStart = (path: string): string | null => {
  try {
    return statSync(path).isFile() ? decodeText(readFileSync(path)).slice(0, MAX_PARSED_CHARS) : null
  } catch {
    return null
  }
}

type Kind = 'spec' | 'manifest' | 'other'

/** A YAML file that is empty or can't be read counts as a spec, so that its error is reported. */
const kindOf = (path: string, text: string | null): Kind => {
  if (text === null) return 'spec'
  const { contents, errors } = parseDocument(normalizePastedYaml(text), {
    uniqueKeys: false,
    logLevel: 'silent',
  })
  const keys = isMap(contents) ? contents.items.map(({ key }) => String(key).toLowerCase()) : []
  if (['cluster', 'k3s', 'servers'].some((key) => keys.includes(key))) return 'spec'
  if (/\.json$/i.test(path)) return /^\s*\{\s*"cluster"/.test(text) ? 'spec' : 'manifest'
  if (/^apiVersion\s*:/m.test(text) && !/^cluster\s*:/m.test(text)) return 'manifest'
  return errors.length > 0 || text.trim() === '' || /^cluster\b/m.test(text) ? 'spec' : 'other'
}

/** Finds the specs in a folder and its subfolders. Throws if there are none. */
export const findSpecs = (folder: string): SpecFolder => {
  const files = listFiles(folder)
    .toSorted(compareNames)
    .map((path) => {
      const text = readStart(path)
      return { path, real: realPathOf(path), text, kind: kindOf(path, text) }
    })
  const named = new Set(
    files.flatMap(({ path, real, text, kind }) =>
      filesNamedIn(kind === 'spec' ? (text ?? '') : '')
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
  return { specs, ignored: pathsOf('other') }
}
