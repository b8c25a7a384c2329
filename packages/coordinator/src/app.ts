import type { Server } from 'node:https'
import { fastify, type FastifyHttpsOptions } from 'fastify'
import { serializerCompiler, validatorCompiler, type ZodTypeProvider } from 'fastify-type-provider-zod'
import { useSlowReaderTimeout } from './api/answer-time.ts'
import { useBodyTimeout } from './api/body-time.ts'
import { limitConnections } from './api/connections.ts'
import { useErrorHandler } from './api/error-handler.ts'
import { useOriginCheck } from './api/host-header.ts'
import { useIdempotency } from './api/idempotency.ts'
import { API_LIMITS, type ApiLimits } from './api/limits.ts'
import { useNotFound } from './api/not-found.ts'
import { useOpenApi } from './api/openapi.ts'
import { useAuditLog } from './api/record.ts'
import { registerRoutes } from './api/register.ts'
import { useApiLevel } from './api/request-level.ts'
import { useAuthorization } from './api/rights.ts'
import { useStrictJson } from './api/strict-body.ts'
import type { Api } from './api/types.ts'
import type { Context } from './context.ts'
import { HTTP_SERVER_LIMITS } from './hub/policy.ts'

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
  useApiLevel(app, context)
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
