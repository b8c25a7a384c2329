import { createHash, timingSafeEqual } from 'node:crypto'
import { DroverError, type Time } from '@drover/protocol'
import { parseToken } from '@drover/protocol/node'
import type { Db } from '../../store/db.ts'
import { type Principal, readApiToken } from '../../store/auth/api-tokens.ts'

/** Returns the SHA-256 of a token's secret. The database stores only this digest. */
export const tokenDigest = (secret: Uint8Array): Buffer => createHash('sha256').update(secret).digest()

/**
 * Returns the principal for an Authorization header. Throws auth.missing unless it holds exactly one valid,
 * unexpired API token.
 */
export const authenticateBearer = async (
  db: Db,
  header: string | undefined,
  now: Time,
): Promise<Principal> => {
  const missing = new DroverError(
    'auth.missing',
    'this needs a valid API token: Authorization: Bearer drvp1_…',
  )
  if (header === undefined || !header.startsWith('Bearer ')) throw missing
  const parsed = parseToken('api', header.slice(7))
  if (!parsed.ok) throw missing
  const row = await readApiToken(db, parsed.token.id)
  if (row === null || row.revoked_at !== null || row.expires_at <= now) throw missing
  if (!timingSafeEqual(row.digest, tokenDigest(parsed.token.secret))) throw missing
  return { name: row.owner, role: row.role, cluster: row.cluster, token: row }
}
