// Between its plan and its run, the objects of a namespace's restore stay on one server. They include Secrets,
// so the file is encrypted with a key that the host gets only with an order.
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto'
import { DAY_MS, DROVER_LAYOUT, DroverError } from '@drover/protocol'
import * as z from 'zod'
import { type SavedObject, SavedObjectSchema } from '../../core/namespaces/saved-object.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath, joinPath } from '../../host/path.ts'
import type { StepContext } from '../shared/step.ts'

type Export = Pick<StepContext<'namespace.restore'>, 'secrets'> & {
  readonly params: { readonly namespace: string; readonly id: string }
}

const FOLDER = absolutePath(`${DROVER_LAYOUT.state}/namespaces`)
const MAX_AGE_MS = 7 * DAY_MS
const MAX_BYTES = 2 ** 29
const IV_BYTES = 12
const TAG_BYTES = 16

const keyOf = ({ secrets, params }: Export): Uint8Array =>
  new Uint8Array(
    hkdfSync('sha256', secrets['repository-password'] ?? '', params.id, 'drover-namespace-1', 32),
  )

export const sealObjects = (about: Export, objects: readonly SavedObject[]): Uint8Array => {
  const iv = randomBytes(IV_BYTES)
  const cipher = createCipheriv('aes-256-gcm', keyOf(about), iv)
  return Buffer.concat([iv, cipher.update(JSON.stringify(objects)), cipher.final(), cipher.getAuthTag()])
}

/** An empty file says that nothing is left to create. */
export const writeExport = async (
  host: HostWriter,
  about: Export,
  objects: readonly SavedObject[],
): Promise<void> => {
  const content = objects.length === 0 ? '' : sealObjects(about, objects)
  await host.files.makeFolder(FOLDER, 0o700)
  await host.files.write(joinPath(FOLDER, about.params.id), content, 0o600)
}

export const readExport = async (host: HostReader, about: Export): Promise<readonly SavedObject[]> => {
  const { namespace, id } = about.params
  const sealed = await host.files.read(joinPath(FOLDER, id), MAX_BYTES)
  if (sealed === null)
    throw new DroverError(
      'namespace.objects',
      `this host no longer has the objects that it read for the plan: plan the restore of ${namespace} again`,
    )
  if (sealed.length === 0) return []
  const decipher = createDecipheriv('aes-256-gcm', keyOf(about), sealed.subarray(0, IV_BYTES))
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES))
  const text = Buffer.concat([decipher.update(sealed.subarray(IV_BYTES, -TAG_BYTES)), decipher.final()])
  return z.array(SavedObjectSchema).parse(JSON.parse(text.toString()))
}

/** Removes the files of plans that were never approved. */
export const removeOldExports = async (host: HostWriter): Promise<void> => {
  for (const name of (await host.files.list(FOLDER)) ?? []) {
    const path = joinPath(FOLDER, name)
    const modifiedMs = (await host.files.stat(path))?.modifiedMs ?? Infinity
    if (Date.now() - modifiedMs > MAX_AGE_MS) await host.files.remove(path)
  }
}
