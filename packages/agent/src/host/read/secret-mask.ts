import { DROVER_LAYOUT } from '@drover/protocol'
import { createSecretMask, type SecretMask } from '../../core/secret-mask.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

/** The values of the named secrets that this host was given, newest first, one per line in base64. */
export const SECRET_MASKS_FILE = absolutePath(DROVER_LAYOUT.secretMasks)

export const parseMaskedValues = (text: string | null | undefined): readonly string[] =>
  (text ?? '')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => Buffer.from(line, 'base64').toString())

export const readSecretMask = async (host: Pick<HostReader, 'files'>): Promise<SecretMask> =>
  createSecretMask(parseMaskedValues(await host.files.text(SECRET_MASKS_FILE)))
