import { namedSecretValues, type SecretValues } from '@drover/protocol/secrets'
import type { HostWriter } from '../host/host.ts'
import { parseMaskedValues, SECRET_MASKS_FILE } from '../host/read/secret-mask.ts'

/** Old secret values stay in k3s's log, so they are kept for masking too, up to this many characters in total. */
const MAX_MASKED_VALUES_LENGTH = 65_536

/** Records the named secrets of a step before it writes them, so that reports and logs can mask them. */
export const recordSecretMasks = async (host: HostWriter, secrets: SecretValues): Promise<void> => {
  const values = Object.values(namedSecretValues(secrets))
  if (values.length === 0) return
  const earlier = parseMaskedValues(await host.files.text(SECRET_MASKS_FILE))
  let length = 0
  const lines = [...new Set([...values, ...earlier])]
    .filter((value) => (length += value.length) <= MAX_MASKED_VALUES_LENGTH)
    .map((value) => `${Buffer.from(value).toString('base64')}\n`)
  await host.files.write(SECRET_MASKS_FILE, lines.join(''), 0o600)
}
