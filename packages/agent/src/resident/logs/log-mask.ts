import { createSecretMask, type SecretMask } from '../../core/secret-mask.ts'
import type { LogSources } from '../../host/log-sources.ts'
import { parseMaskedValues, SECRET_MASKS_FILE } from '../../host/read/secret-mask.ts'

const MAX_FILE_BYTES = 1_048_576

/** Returns the mask for the named secrets that log lines may quote. */
export const readLogMask = async (sources: Pick<LogSources, 'tail'>): Promise<SecretMask> =>
  createSecretMask(parseMaskedValues((await sources.tail(SECRET_MASKS_FILE, MAX_FILE_BYTES))?.text))
