import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Server } from 'node:https'
import type { Readable } from 'node:stream'
import type { FastifyBaseLogger, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { ZodTypeProvider } from 'fastify-type-provider-zod'
import type {
  ErrorCode,
  PlanResponse,
  RateLimitClass,
  Route,
  ParsedRouteInput,
  RouteName,
  ROUTES,
} from '@drover/protocol'
import type { JsonRoute, RouteResponse } from '@drover/protocol/routes'
import type { Context } from '../fleet/context.ts'
import type { Principal } from '../store/auth/api-tokens.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** The caller. Set before any handler runs. */
    principal: Principal
    /** Set if the response must be stored under an Idempotency-Key. */
    replay: { readonly key: string; readonly digest: string; readonly done: () => void } | null
    /** Set if the response is a plan, so that the audit log can name it. */
    plan: Pick<PlanResponse, 'id' | 'hash'> | null
    /**
     * The route's own rate limit and the caller charged for this request, kept so that the charge can be
     * refunded.
     */
    spent: { readonly rate: RateLimitClass; readonly who: string } | null
  }
  interface FastifyContextConfig {
    /** The route's entry in the route table. Startup fails for a route without one. */
    route?: Route
    /** The route's name in the route table. */
    name?: RouteName
    /** All error codes that the route may respond with. */
    errors?: readonly ErrorCode[]
  }
}

/** The coordinator's Fastify app, with zod schemas for its routes. */
export type Api = FastifyInstance<Server, IncomingMessage, ServerResponse, FastifyBaseLogger, ZodTypeProvider>

type RequestPart<K extends RouteName, Name extends string> = Name extends keyof ParsedRouteInput<K>
  ? ParsedRouteInput<K>[Name]
  : undefined

/** A request whose params, query and body are typed by its route's schemas. */
export type RouteRequest<K extends RouteName> = FastifyRequest<{
  Params: RequestPart<K, 'params'>
  Querystring: RequestPart<K, 'query'>
  Body: (typeof ROUTES)[K] extends { readonly takes: 'file' } ? Readable : RequestPart<K, 'body'>
}>

/** Handles one route. It returns the response body for JSON routes, and sends through `reply` otherwise. */
export type Handler<K extends RouteName> = (
  context: Context,
  request: RouteRequest<K>,
  reply: FastifyReply,
) => Promise<K extends JsonRoute ? RouteResponse<K> : FastifyReply>

/** A handler for every route with the given name prefix, such as `host`. */
export type Handlers<Noun extends string> = {
  readonly [K in RouteName as K extends `${Noun}.${string}` ? K : never]: Handler<K>
}
