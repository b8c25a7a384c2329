import type { TokenResponse } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'

const STOPPED: Readonly<Record<string, string>> = {
  'finding.join-token-no-creator': 'creator has no API token',
  'finding.join-token-old-pin': 'TLS key has changed',
}

/** The EXPIRES column of `get tokens`. `drover status` has the remedy for each warning. */
export const tokenExpiryText = (token: TokenResponse, now: number): string => {
  const { revokedAt, expiresAt, usableUntil = expiresAt, warning } = token
  if (revokedAt !== null) return 'revoked'
  const stopped = STOPPED[warning?.code ?? '']
  if (stopped !== undefined) return `unusable: ${stopped} (see drover status)`
  if (usableUntil < now) return 'expired'
  return `in ${formatDuration(usableUntil - now)}${warning === undefined ? '' : ' (expires soon; see drover status)'}`
}
