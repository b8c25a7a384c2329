import type { Server } from 'node:https'
import { fastify, type FastifyHttpsOptions } from 'fastify'
import { serializerCompiler, validatorCompiler, type ZodTypeProvider } from 'fastify-type-provider-zod'
import { COORDINATORS_HEADER, REPLACED_BY_HEADER } from '@drover/protocol/wire'
import { useSlowReaderTimeout } from './middleware/slow-reader-timeout.ts'
import { useBodyTimeout } from './middleware/body-timeout.ts'
import { limitConnections } from './middleware/connection-limits.ts'
import { useErrorHandler } from './middleware/error-handler.ts'
import { useOriginCheck } from './middleware/origin-check.ts'
import { useIdempotency } from './middleware/idempotency.ts'
import { API_LIMITS, type ApiLimits } from './middleware/limits.ts'
import { useNotFound } from './middleware/not-found.ts'
import { useOpenApi } from './routes/openapi/openapi.ts'
import { useAuditLog } from './middleware/audit-log.ts'
import { registerRoutes } from './register.ts'
import { useApiLevel } from './middleware/api-level.ts'
import { useAuthorization } from './middleware/authorize.ts'
import { useStrictJson } from './middleware/strict-body.ts'
import type { Api } from './types.ts'
import type { Context } from '../fleet/context.ts'
import { HTTP_SERVER_LIMITS } from '../fleet/hub/policy.ts'
import { knownCoordinatorsOf } from '../fleet/leadership/coordinators.ts'

/**
 * Adds response headers that name other coordinators: the failover candidates on the same PostgreSQL
 * database, and the coordinator that has replaced this one.
 */
const useCoordinatorsHeaders = (app: Api, { state, settings }: Pick<Context, 'state' | 'settings'>): void => {
  app.addHook('onRequest', async (_request, { raw }) => {
    const { superseded } = state.recovery
    if (knownCoordinatorsOf(state).size > 0) raw.setHeader(COORDINATORS_HEADER, settings.advertise.join(' '))
    if (superseded !== null) raw.setHeader(REPLACED_BY_HEADER, superseded.endpoints.join(' ') || 'unknown')
  })
}

/**
 * Builds the HTTPS app with all routes. Tests pass their own context and limits, and call it through
 * Fastify's `inject`.
 */
export const buildApp = async (context: Context, limits: ApiLimits = API_LIMITS): Promise<Api> => {
  const options = {
    https: {
      ...HTTP_SERVER_LIMITS,
      key: context.keys.tlsKey,
      cert: context.keys.tlsCertificate,
      minVersion: 'TLSv1.3',
      handshakeTimeout: 10_000,
    },
    bodyLimit: 262_144,
    requestTimeout: 0,
    connectionTimeout: 0,
    keepAliveTimeout: 10_000,
    forceCloseConnections: true,
    routerOptions: { maxParamLength: 128 },
    exposeHeadRoutes: false,
    genReqId: () => crypto.randomUUID(),
  } satisfies FastifyHttpsOptions<Server>
  const app: Api = fastify<Server>(options).withTypeProvider<ZodTypeProvider>()
  app.server.headersTimeout = 5_000
  app.server.maxHeadersCount = 64
  app.setValidatorCompiler(validatorCompiler)
  app.setSerializerCompiler(serializerCompiler)
  useStrictJson(app)
  useErrorHandler(app, context.log)
  limitConnections(app.server, limits.connections)
  useBodyTimeout(app)
  useSlowReaderTimeout(app)
  useCoordinatorsHeaders(app, context)
  useApiLevel(app)
  useOriginCheck(app, context)
  useAuthorization(app, context, limits)
  useNotFound(app, context)
  useIdempotency(app, context)
  useAuditLog(app, context)
  await useOpenApi(app, context.settings.advertise)
  registerRoutes(app, context)
  await app.ready()
  return app
}
