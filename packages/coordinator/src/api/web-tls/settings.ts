import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import * as z from 'zod'
import { type DataDir, SettingsSchema } from '../../system/data-dir.ts'
import { errorCodeOf, WebTlsError } from './web-tls-error.ts'

/** What `drover-coordinator web-tls` writes. The certificate and its key stay in the operator's files. */
export const WebTlsSettingsSchema = z.object({
  url: SettingsSchema.shape.advertise.element.refine((url) => URL.canParse(url)),
  listen: SettingsSchema.shape.listen,
  cert: z.string(),
  key: z.string(),
})
export type WebTlsSettings = z.infer<typeof WebTlsSettingsSchema>

/**
 * These settings have a separate file, so that changing them needs no restart and a mistake in them can't
 * prevent the coordinator from starting.
 */
export const webTlsSettingsPath = ({ root }: DataDir): string => join(root, 'web-tls.json')

export const SET_UP_COMMAND = 'drover-coordinator web-tls --url URL --cert FILE --key FILE'

/** Returns null if no certificate is configured. */
export const readWebTlsSettings = async (dataDir: DataDir): Promise<WebTlsSettings | null> => {
  const path = webTlsSettingsPath(dataDir)
  try {
    return WebTlsSettingsSchema.parse(JSON.parse(await readFile(path, 'utf8')))
  } catch (error) {
    if (errorCodeOf(error) === 'ENOENT') return null
    throw new WebTlsError(`${path} is damaged or unreadable`, `write it again: sudo ${SET_UP_COMMAND}`)
  }
}
