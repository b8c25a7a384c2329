// Between its plan and its run, the objects of a namespace's restore stay on one server. They are stored in
// small chunks, so that no step needs them all in memory. They include Secrets, so the files are encrypted with
// a key that the host gets only with an order.
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto'
import { DAY_MS, DROVER_LAYOUT, DroverError } from '@drover/protocol'
import { MAX_NAMESPACE_BYTES, MAX_NAMESPACE_OBJECTS, namespaceResultSchema } from '@drover/protocol/volumes'
import * as z from 'zod'
import { MIB } from '../../core/disk-space.ts'
import { rankOf } from '../../core/namespaces/restore-order.ts'
import {
  ResourceSchema,
  type SavedObject,
  type SavedObjects,
  SavedObjectSchema,
} from '../../core/namespaces/saved-object.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath, joinPath } from '../../host/path.ts'
import type { StepContext } from '../shared/step.ts'

type Export = Pick<StepContext<'namespace.restore'>, 'secrets'> & {
  readonly params: { readonly namespace: string; readonly id: string }
}

/** The objects of a chunk belong to one resource. */
const ChunkSchema = z.object({ file: z.string(), resource: z.string() })
export type Chunk = z.infer<typeof ChunkSchema>

const IndexSchema = z.object({
  /** In the order of their creation. */
  chunks: z.array(ChunkSchema),
  /** All that the snapshot's API has served. */
  resources: z.array(ResourceSchema),
  /** What the plan has left out, for the result. */
  leftOut: z.array(z.string()),
  /** Set once the restore is complete. */
  result: namespaceResultSchema().optional(),
})
export type ExportIndex = z.infer<typeof IndexSchema>

/** What a restore is to create. */
export type MissingObjects = Pick<ExportIndex, 'resources' | 'leftOut'> & { readonly objects: SavedObjects }

const FOLDER = absolutePath(`${DROVER_LAYOUT.state}/namespaces`)
const CHUNK_BYTES = MIB
const MAX_FILE_BYTES = 64 * MIB
const MAX_AGE_MS = 7 * DAY_MS
const IV_BYTES = 12
const TAG_BYTES = 16

export const writeExport = async (
  host: HostWriter,
  about: Export,
  { objects, ...rest }: MissingObjects,
): Promise<void> => {
  const chunks = await writeChunks(host, about, 'missing', objects)
  const ordered = chunks.toSorted((a, b) => rankOf(a.resource) - rankOf(b.resource))
  await writeFile(host, about, 'index', JSON.stringify({ chunks: ordered, ...rest }))
}

export const readExport = async (host: HostReader, about: Export): Promise<ExportIndex> =>
  IndexSchema.parse(await readFile(host, about, 'index'))

export const readChunk = async (host: HostReader, about: Export, { file }: Chunk): Promise<SavedObject[]> =>
  z.array(SavedObjectSchema).parse(await readFile(host, about, file))

/** Replaces the objects by the restore's result, which a repeated step then returns. */
export const closeExport = async (
  host: HostWriter,
  about: Export,
  result: ExportIndex['result'],
): Promise<void> => {
  await writeFile(host, about, 'index', JSON.stringify({ chunks: [], resources: [], leftOut: [], result }))
  await removeChunks(host, about)
}

/** Stores all objects of a snapshot's namespace, so that they can be read after its k3s has ended. */
export const spoolObjects = async (
  host: HostWriter,
  about: Export,
  objects: SavedObjects,
): Promise<SavedObjects> => {
  const chunks = await writeChunks(host, about, 'saved', objects)
  return {
    async *[Symbol.asyncIterator]() {
      for (const chunk of chunks) yield* await readChunk(host, about, chunk)
    },
  }
}

/** Removes the spooled objects, or by default all of them. */
export const removeChunks = async (host: HostWriter, { params }: Export, only?: 'saved'): Promise<void> => {
  const starts = (only ? [only] : ['saved', 'missing']).map((series) => `${params.id}.${series}-`)
  for (const name of (await host.files.list(FOLDER)) ?? [])
    if (starts.some((start) => name.startsWith(start))) await host.files.remove(joinPath(FOLDER, name))
}

/** Removes the files of earlier restores, and of plans that were never approved. */
export const removeOldExports = async (host: HostWriter): Promise<void> => {
  for (const name of (await host.files.list(FOLDER)) ?? []) {
    const path = joinPath(FOLDER, name)
    const modifiedMs = (await host.files.stat(path))?.modifiedMs ?? Infinity
    if (Date.now() - modifiedMs > MAX_AGE_MS) await host.files.remove(path)
  }
}

const writeChunks = async (
  host: HostWriter,
  about: Export,
  series: 'saved' | 'missing',
  objects: SavedObjects,
): Promise<readonly Chunk[]> => {
  await host.files.makeFolder(FOLDER, 0o700)
  const chunks: Chunk[] = []
  const total = { objects: 0, bytes: 0 }
  let open = { resource: '', texts: [] as string[], bytes: 0 }
  const flush = async (): Promise<void> => {
    if (open.texts.length === 0) return
    const file = `${series}-${String(chunks.length)}`
    await writeFile(host, about, file, `[${open.texts.join(',')}]`)
    chunks.push({ file, resource: open.resource })
  }
  for await (const saved of objects) {
    if (saved.resource.name !== open.resource || open.bytes >= CHUNK_BYTES) {
      await flush()
      open = { resource: saved.resource.name, texts: [], bytes: 0 }
    }
    const text = JSON.stringify(saved)
    open.texts.push(text)
    open.bytes += text.length
    total.objects += 1
    total.bytes += text.length
    if (total.objects > MAX_NAMESPACE_OBJECTS || total.bytes > MAX_NAMESPACE_BYTES) throw tooLargeError(about)
  }
  await flush()
  return chunks
}

const tooLargeError = ({ params: { namespace } }: Export): DroverError =>
  new DroverError(
    'namespace.size',
    `${namespace} has more than ${MAX_NAMESPACE_OBJECTS.toLocaleString('en')} objects or ${String(MAX_NAMESPACE_BYTES / MIB)} MiB of them, which is too much to restore by itself`,
  )

const keyOf = ({ secrets, params }: Export): Uint8Array =>
  new Uint8Array(
    hkdfSync('sha256', secrets['repository-password'] ?? '', params.id, 'drover-namespace-2', 32),
  )

const writeFile = (host: HostWriter, about: Export, file: string, text: string): Promise<void> =>
  host.files.write(joinPath(FOLDER, `${about.params.id}.${file}`), seal(about, text), 0o600)

export const seal = (about: Export, text: string): Uint8Array => {
  const iv = randomBytes(IV_BYTES)
  const cipher = createCipheriv('aes-256-gcm', keyOf(about), iv)
  return Buffer.concat([iv, cipher.update(text), cipher.final(), cipher.getAuthTag()])
}

const readFile = async (host: HostReader, about: Export, file: string): Promise<unknown> => {
  const { namespace, id } = about.params
  const sealed = await host.files.read(joinPath(FOLDER, `${id}.${file}`), MAX_FILE_BYTES)
  if (sealed === null)
    throw new DroverError(
      'namespace.objects',
      `this host no longer has the objects that it read for the plan: plan the restore of ${namespace} again`,
    )
  const decipher = createDecipheriv('aes-256-gcm', keyOf(about), sealed.subarray(0, IV_BYTES))
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES))
  const text = Buffer.concat([decipher.update(sealed.subarray(IV_BYTES, -TAG_BYTES)), decipher.final()])
  return JSON.parse(text.toString())
}
