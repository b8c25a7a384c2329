import { readFileSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { MANIFEST_TOO_LONG, MAX_MANIFEST_CHARS, MAX_SPEC_REQUEST_BYTES } from '@drover/protocol'
import { decodeText } from '@drover/protocol/node'
import { isMap, isSeq, parseDocument } from 'yaml'
import { CliError, fileErrorText } from '../cli-error.ts'

const FILE_NAME = /^[^\n]{1,300}\.(?:ya?ml|json)$/i

export const manifestPathsIn = (text: string): readonly string[] => {
  const addons = parseDocument(text, { prettyErrors: false, uniqueKeys: false, logLevel: 'silent' }).get(
    'addons',
  )
  const items = isSeq(addons) ? addons.items : []
  return items.flatMap((item) => {
    const name: unknown = isMap(item) ? item.get('manifest') : undefined
    return typeof name === 'string' && FILE_NAME.test(name) ? [name] : []
  })
}

/**
 * A file larger than this must exceed `MAX_MANIFEST_CHARS`, because UTF-8 needs at most three bytes per
 * UTF-16 code unit.
 */
const MAX_BYTES = 3 * MAX_MANIFEST_CHARS + 3

export const readManifest = (folder: string, name: string): string => {
  const path = resolve(folder, name)
  const subject = `${name}, which the spec names as a manifest`
  try {
    const stats = statSync(path)
    if (!stats.isFile()) throw new CliError(2, `${subject}, isn't a file`)
    const text = stats.size > MAX_BYTES ? null : decodeText(readFileSync(path))
    if (text !== null && text.length <= MAX_MANIFEST_CHARS) return text
    throw new CliError(2, `${name} (${String(Math.ceil(stats.size / 1024))} KiB) ${MANIFEST_TOO_LONG}`)
  } catch (error) {
    if (error instanceof CliError) throw error
    throw new CliError(2, `can't read ${subject}: ${fileErrorText(error)}`)
  }
}

/**
 * Reads the manifest files that a spec's add-ons refer to, relative to the spec's folder. The keys are the
 * paths as written in the spec.
 */
export const readManifestFiles = (text: string, folder: string): Readonly<Record<string, string>> => {
  const names = [...new Set(manifestPathsIn(text))]
  const files = Object.fromEntries(names.map((name) => [name, readManifest(folder, name)]))
  if (names.length > 0 && Buffer.byteLength(JSON.stringify({ spec: text, files })) > MAX_SPEC_REQUEST_BYTES)
    throw new CliError(
      2,
      `the spec and its manifests (${names.join(', ')}) are larger than 1 MiB together: install some of them with a HelmChart object or kubectl`,
    )
  return files
}
