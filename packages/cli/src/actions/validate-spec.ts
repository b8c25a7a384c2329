import type { FieldError } from '@drover/protocol'
import type { OfflineCheckOptions, OfflineSpecCheck, SpecFiles } from '@drover/protocol/spec'
import { filesNamedIn, readManifestFiles, readNamedFile } from '../input/read-manifests.ts'
import { readSpec } from '../input/read-spec.ts'
import type { Io } from '../io.ts'
import { asProblem } from '../cli-error.ts'

/** `template` is set only for a template file: the template's name, or null if the template is invalid. */
type FileCheck = OfflineSpecCheck & { readonly template?: string | null }

/** The result of checking one spec file. `file` is `-` for standard input. */
export type SpecValidation = { readonly file: string; readonly valid: boolean } & FileCheck

/** Reads each file by itself, so that one unreadable file hides no other error. */
const readManifests = (text: string, folder: string) => {
  const files = new Map<string, string>()
  const failures = new Map<string | null, string>()
  for (const file of filesNamedIn(text))
    try {
      files.set(file.name, readNamedFile(folder, file))
    } catch (error) {
      failures.set(file.name, asProblem(error).message)
    }
  return { files: Object.fromEntries(files), failures }
}

const checkTemplate = async (text: string, files: SpecFiles): Promise<FileCheck> => {
  const { parseTemplate } = await import('@drover/protocol/templates')
  const { template, errors, remarks } = parseTemplate({ text, files })
  return { cluster: null, template: template?.name ?? null, errors, remarks }
}

const checkFile = async (io: Io, file: string, options: OfflineCheckOptions): Promise<FileCheck> => {
  // Loaded on demand, so that other commands start without the spec's parser.
  const { checkSpecOffline } = await import('@drover/protocol/spec')
  const { text, folder, isTemplate } = await readSpec(io, file)
  const { files, failures } = readManifests(text, folder)
  // Called only to check the combined size of the spec and its manifests.
  if (failures.size === 0) readManifestFiles(text, folder)
  const checked = isTemplate ? await checkTemplate(text, files) : checkSpecOffline(text, files, options)
  const withReadFailure = (error: FieldError): FieldError => {
    const reason = /\.(?:manifest|from)$/.test(error.path) ? failures.get(error.value) : undefined
    return reason === undefined ? error : { ...error, reason, value: null }
  }
  return { ...checked, errors: checked.errors.map(withReadFailure) }
}

/** Checks a spec file and its manifests without a coordinator. A file that can't be read is invalid. */
export const validateSpecFile = async (
  io: Io,
  file: string,
  options: OfflineCheckOptions = {},
): Promise<SpecValidation> => {
  const checked = await checkFile(io, file, options).catch((error: unknown): OfflineSpecCheck => {
    const unreadable = {
      path: '',
      line: null,
      column: null,
      value: null,
      reason: asProblem(error).message,
      nearest: null,
    }
    return { cluster: null, errors: [unreadable], remarks: [] }
  })
  return { file, valid: checked.errors.length === 0, ...checked }
}

/** Formats an error as `FILE:LINE:COLUMN: error: …`, which editors and CI systems turn into a link. */
export const specErrorLine = (
  name: string,
  { line, column, path, reason, value, nearest }: FieldError,
): string =>
  [
    line === null ? name : `${name}:${String(line)}:${String(column ?? 1)}`,
    ': error: ',
    path === '' ? '' : `${path}: `,
    reason,
    value === null ? '' : ` (${value})`,
    nearest === null ? '' : `; did you mean ${nearest}?`,
  ].join('')
