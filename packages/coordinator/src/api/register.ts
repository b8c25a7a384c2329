import type { FastifyReply, FastifyRequest } from 'fastify'
import * as z from 'zod'
import {
  type PlanResponse,
  PlanSchema,
  routeErrorCodes,
  type Route,
  ROUTE_NAMES,
  type RouteName,
  ROUTES,
} from '@drover/protocol'
import type { Context } from '../fleet/context.ts'
import { createResponseSender } from './responses/response-sender.ts'
import { HANDLERS } from './index.ts'
import { createQueryParamValidator, applyListLimit } from './middleware/query.ts'
import { adaptRemediesToClient } from './responses/remedy.ts'
import type { Api } from './types.ts'
import { filterToClusterScope } from './middleware/cluster-scope.ts'
import { rejectUnknownClusterFilter } from './middleware/unknown-filter.ts'

/**
 * Registers every route of the route table. File upload routes get their own scope with a streaming body
 * parser.
 */
export const registerRoutes = (app: Api, context: Context): void => {
  const registerAll = (to: Api, takes: Route['takes']): void => {
    for (const name of ROUTE_NAMES) if (routeOf(name).takes === takes) register(to, context, name)
  }
  registerAll(app, undefined)
  app.register(async (scope) => {
    scope.addContentTypeParser('application/octet-stream', (_request, payload, done) => done(null, payload))
    registerAll(scope as unknown as Api, 'file')
  })
}

const routeOf = (name: RouteName): Route => ROUTES[name]

type AnyHandler = (context: Context, request: FastifyRequest, reply: FastifyReply) => Promise<unknown>

const register = (app: Api, context: Context, name: RouteName): void => {
  const route = routeOf(name)
  const { method, path: url, bodyLimit, status = 200 } = route
  const handler = HANDLERS[name] as AnyHandler
  const send = createResponseSender(name)
  app.route({
    method,
    url,
    ...(bodyLimit === undefined ? {} : { bodyLimit }),
    config: { route, name, errors: routeErrorCodes(route) },
    schema: schemaOf(route),
    preValidation: createQueryParamValidator(route),
    handler: async (request, reply) => {
      const result = await filterToClusterScope(context, request, await handler(context, request, reply))
      if (route.gives !== undefined) return reply
      rejectUnknownClusterFilter(context, request, result)
      if (route.response === PlanSchema) request.plan = result as PlanResponse
      const body =
        route.isCompressed === true ? result : adaptRemediesToClient(request, applyListLimit(request, result))
      return send(reply.status(status), body)
    },
  })
}

/** Builds the route's Fastify schema, which drives both validation and the OpenAPI document. */
const schemaOf = (route: Route): Readonly<Record<string, unknown>> => {
  const { params, query, body, response, status = 200 } = route
  return {
    ...(params === undefined ? {} : { params: z.strictObject(params) }),
    ...(query === undefined ? {} : { querystring: query }),
    ...(body === undefined ? {} : { body }),
    ...(response === undefined ? {} : { response: { [status]: response } }),
  }
}
