import { statSync } from 'node:fs'
import { dirname } from 'node:path'
import { ClusterNameSchema, normalizePastedYaml } from '@drover/protocol'
import { sizeLimitError } from '@drover/protocol/spec'
import { isMap, isScalar, parseDocument } from 'yaml'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { readTextFile, withReadErrors } from './read-text.ts'

const MAX_SPEC_CHARS = 262_144

/**
 * A file that the user has given as a spec. It counts as a template if it has a `template` key, even if it is
 * invalid.
 */
export type SpecFile = {
  readonly text: string
  readonly cluster: string
  readonly folder: string
  readonly isTemplate: boolean
}

const hasTemplateKey = (text: string): boolean => {
  if (!text.includes('template')) return false
  const { contents } = parseDocument(normalizePastedYaml(text), { uniqueKeys: false, logLevel: 'silent' })
  return isMap(contents) && contents.has('template')
}

/**
 * Reads a spec and returns its text, cluster name and folder. `-` reads standard input. The coordinator
 * validates the content, including a missing or invalid name.
 */
export const readSpec = async (io: Io, file: string): Promise<SpecFile> => {
  const text = file === '-' ? await io.readInput() : readFile(file)
  if (text.trim() === '') throw new CliError(2, `${file === '-' ? 'standard input' : file} is empty`)
  if (text.length > MAX_SPEC_CHARS)
    throw new CliError(2, 'standard input is too long: a spec can have 256 KiB at most')
  // The commands look into the text themselves, and parsing one that is over the limits can take 400 MB.
  const reason = sizeLimitError(text) ?? sizeLimitError(normalizePastedYaml(text))
  if (reason !== null) throw new CliError(1, reason)
  const folder = file === '-' ? '.' : dirname(file)
  return {
    text,
    cluster: clusterNameIn(text) ?? clusterNameIn(normalizePastedYaml(text)) ?? 'unnamed',
    folder,
    isTemplate: hasTemplateKey(text),
  }
}

const clusterNameIn = (text: string): string | undefined => {
  const doc = parseDocument(text, {
    merge: false,
    prettyErrors: false,
    uniqueKeys: false,
    logLevel: 'silent',
  })
  const node: unknown = doc.errors.length > 0 ? undefined : doc.get('cluster', true)
  return ClusterNameSchema.safeParse(isScalar(node) ? (node.source ?? node.value) : undefined).data
}

/**
 * Returns true for the path of an already open pipe, as with `-f <(command)`. Other FIFOs are rejected,
 * because opening one would block until a writer connects.
 */
const isOpenPipe = (file: string): boolean => file.startsWith('/dev/fd/') || file.startsWith('/proc/self/fd/')

const readFile = (file: string): string =>
  withReadErrors(file, () => {
    const stats = statSync(file)
    if (!stats.isFile() && !(stats.isFIFO() && isOpenPipe(file)))
      throw new CliError(2, `${file} isn't a file`)
    // Don't read a file whose size already exceeds the limit. UTF-8 needs up to three bytes per character.
    if (stats.size <= 3 * MAX_SPEC_CHARS + 3) {
      const text = readTextFile(file)
      if (text.length <= MAX_SPEC_CHARS) return text
    }
    throw new CliError(2, `${file} has ${String(stats.size)} bytes; a spec can have 256 KiB at most`)
  })
