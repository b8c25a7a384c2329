import type { FastifyRequest } from 'fastify'
import { API_LEVEL, API_LEVEL_HEADER, DroverError } from '@drover/protocol'
import { parseToken } from '@drover/protocol/node'
import { FROZEN_API_LEVELS } from '../levels/index.ts'
import type { Context } from '../../fleet/context.ts'
import { readDefaultApiLevel } from '../../store/settings.ts'
import { readApiToken } from '../../store/auth/api-tokens.ts'
import type { Db } from '../../store/db.ts'
import type { Api } from '../types.ts'

const NEWEST_CLOSED_LEVEL = FROZEN_API_LEVELS.length

/** Parses the API level header. A client newer than this coordinator gets the newest available level. */
const parseLevelHeader = (header: string | readonly string[]): number => {
  if (typeof header === 'string' && /^[1-9]\d{0,5}$/.test(header)) return Math.min(Number(header), API_LEVEL)
  throw new DroverError(
    'request.invalid',
    `the header Drover-Api-Level must be a number from 1 up, such as ${String(API_LEVEL)}`,
  )
}

/**
 * Returns the token's ID without verifying its secret, because public routes and error responses also need
 * the token's API level.
 */
const tokenIdOf = ({ headers: { authorization = '' } }: FastifyRequest): string | null => {
  const parsed = parseToken('api', authorization.replace(/^Bearer /, ''))
  return parsed.ok ? parsed.token.id : null
}

const defaultLevel = async (db: Db, tokenId: string | null): Promise<number> =>
  (tokenId === null ? null : await readApiToken(db, tokenId))?.api_level ?? readDefaultApiLevel(db)

/** Detects CLI versions before 0.2.0. They send exactly these headers first, in lower case, and no User-Agent. */
const isLegacyCli = ({ raw: { rawHeaders }, headers }: FastifyRequest): boolean =>
  [0, 2, 4, 5].map((index) => rawHeaders[index]).join() === 'host,authorization,connection,close' &&
  headers['user-agent'] === undefined

/**
 * Rejects a CLI that is too old for the default API level. It would otherwise start a change and then fail to
 * parse the response. Old CLIs print API errors verbatim, so the error contains the fix.
 */
const rejectLegacyCli = (request: FastifyRequest, tokenId: string): never => {
  const level = request.apiLevel
  request.apiLevel = 1
  throw new DroverError(
    'request.level',
    `this drover command is too old for API level ${String(level)}, the default here. An admin can lower it for your token (to 1 if your drover has no command "token"): drover api-level ${String(NEWEST_CLOSED_LEVEL)} --for-token ${tokenId}`,
  )
}

/**
 * Sets each request's API level: from its header, else the token's default, else the coordinator-wide
 * default.
 */
export const useApiLevel = (app: Api, { db }: Pick<Context, 'db'>): void => {
  app.decorateRequest('apiLevel', API_LEVEL)
  app.addHook('onRequest', async (request, reply) => {
    const requested = request.headers[API_LEVEL_HEADER]
    const tokenId = requested === undefined ? tokenIdOf(request) : null
    // If the database read fails, fall back to an older API level instead of throwing, because the health
    // route must still answer. Other routes report the database failure themselves.
    request.apiLevel =
      requested === undefined
        ? await defaultLevel(db, tokenId).catch(() => NEWEST_CLOSED_LEVEL)
        : parseLevelHeader(requested)
    reply.header(API_LEVEL_HEADER, String(request.apiLevel))
    const isPublic = request.routeOptions.config.route?.right === 'public'
    if (tokenId !== null && request.apiLevel > NEWEST_CLOSED_LEVEL && !isPublic && isLegacyCli(request))
      rejectLegacyCli(request, tokenId)
  })
}
