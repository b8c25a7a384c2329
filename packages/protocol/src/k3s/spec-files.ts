// How orders and host reports describe a spec's files. Neither holds a file's content.
import * as z from 'zod'
import { Sha256Schema } from '../base/ids.ts'
import { canonicalJson, type DeepReadonly } from '../base/json.ts'
import { SecretRevisionsSchema } from '../secrets/references.ts'

/** A spec can have 32 files. The other two are `registries.yaml` and the drop-in with secret options. */
const MAX_HOST_FILES = 34

const path = () => z.string().max(400)

const version = () => ({
  sha256: Sha256Schema.describe('of the content, with references in place of secrets'),
  secrets: SecretRevisionsSchema.optional().describe('the revision of each named secret that it refers to'),
})

export const fileOrdersSchema = () =>
  z
    .array(
      z.strictObject({
        path: path(),
        ...version(),
        match: Sha256Schema.optional().describe(
          'recognises a file of the host that has this content already',
        ),
      }),
    )
    .max(MAX_HOST_FILES)
/** A file that a host must have. The host fetches the content from the coordinator by its hash. */
export type FileOrder = DeepReadonly<z.infer<ReturnType<typeof fileOrdersSchema>>[number]>

export const writtenFilesSchema = () => z.record(path(), z.strictObject(version()))
/** The files that Drover has written on a host, by path. */
type WrittenFiles = DeepReadonly<z.infer<ReturnType<typeof writtenFilesSchema>>>

export const foundFilesSchema = () =>
  z.strictObject({
    folders: z.array(path()).max(4).readonly().describe('the folders that are listed completely'),
    files: z.record(
      path(),
      z.strictObject({
        match: Sha256Schema.optional().describe('of the content, without what may be secret'),
        unread: z.literal(true).optional().describe('it was changed after k3s last started'),
        link: z.literal(true).optional().describe('it is a symbolic link'),
        kubelet: z
          .array(z.string().max(64))
          .max(16)
          .readonly()
          .optional()
          .describe('its kubelet settings that Drover may set too'),
      }),
    ),
  })
/** The files that a host has in the folders where a spec's files go, whoever wrote them. */
export type FoundFiles = DeepReadonly<z.infer<ReturnType<typeof foundFilesSchema>>>

/** What a host reports once it has these files. */
export const writtenFilesOf = (files: readonly FileOrder[]): WrittenFiles =>
  Object.fromEntries(
    files.map(({ path: name, sha256, secrets }) => [
      name,
      { sha256, ...(secrets === undefined ? {} : { secrets }) },
    ]),
  )

const versionOf = (file: WrittenFiles[string] | undefined): string =>
  file === undefined ? '' : `${file.sha256}${canonicalJson(file.secrets ?? {})}`

/** Lists the files that are to be added, changed or removed. */
export const changedFilePaths = (
  written: WrittenFiles = {},
  files: readonly FileOrder[] = [],
): readonly string[] => {
  const wanted = writtenFilesOf(files)
  return Object.keys({ ...written, ...wanted })
    .filter((name) => versionOf(written[name]) !== versionOf(wanted[name]))
    .toSorted()
}

type HostFiles = {
  readonly own: { readonly config: { readonly files?: WrittenFiles | undefined } | null }
  readonly measured?: {
    readonly value: { readonly traits?: { readonly k3sFiles?: FoundFiles | undefined } | undefined }
  }
}

/** False if the only change is that Drover takes over files that k3s has already read. */
export const needsRestartForFiles = (
  { own, measured }: HostFiles,
  files: readonly FileOrder[] = [],
): boolean => {
  const written = own.config?.files ?? {}
  const found = measured?.value.traits?.k3sFiles?.files ?? {}
  const isTakenOver = (name: string): boolean => {
    const match = files.find((file) => file.path === name)?.match
    return (
      written[name] === undefined &&
      match !== undefined &&
      found[name]?.match === match &&
      found[name].unread !== true
    )
  }
  return !changedFilePaths(written, files).every(isTakenOver)
}
