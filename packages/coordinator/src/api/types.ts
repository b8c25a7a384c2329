import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Server } from 'node:https'
import type { Readable } from 'node:stream'
import type { FastifyBaseLogger, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { ZodTypeProvider } from 'fastify-type-provider-zod'
import type {
  ErrorCode,
  JsonRoute,
  RateClass,
  Route,
  RouteAnswer,
  RouteAsked,
  RouteName,
  ROUTES,
} from '@drover/protocol'
import type { Context } from '../context.ts'
import type { Principal } from '../store/api-tokens.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** Who asks; set before any handler runs. */
    principal: Principal
    /** The API level that its answer is written for. */
    apiLevel: number
    /** Set where the answer is to be kept under an Idempotency-Key. */
    replay: { readonly key: string; readonly digest: string; readonly done: () => void } | null
    /** What the request spent of a class of its own. */
    spent: { readonly rate: RateClass; readonly who: string } | null
  }
  interface FastifyContextConfig {
    /** What the table says of this route; one without it fails the boot. */
    route?: Route
    /** Its name there. */
    name?: RouteName
    /** The codes of all errors that the route may answer with. */
    errors?: readonly ErrorCode[]
  }
}

/** The HTTPS app; schemas of its routes are zod. */
export type Api = FastifyInstance<Server, IncomingMessage, ServerResponse, FastifyBaseLogger, ZodTypeProvider>

type Part<K extends RouteName, Name extends string> = Name extends keyof RouteAsked<K>
  ? RouteAsked<K>[Name]
  : undefined

/** A request whose params, query and body are of the shapes of its route. */
export type Asked<K extends RouteName> = FastifyRequest<{
  Params: Part<K, 'params'>
  Querystring: Part<K, 'query'>
  Body: (typeof ROUTES)[K] extends { readonly takes: 'file' } ? Readable : Part<K, 'body'>
}>

/** Answers one route: with what its shape says or, where that is no JSON, through `reply`. */
export type Handler<K extends RouteName> = (
  context: Context,
  request: Asked<K>,
  reply: FastifyReply,
) => Promise<K extends JsonRoute ? RouteAnswer<K> : FastifyReply>

/** A handler for each route of a noun, such as `host`. */
export type Handlers<Noun extends string> = {
  readonly [K in RouteName as K extends `${Noun}.${string}` ? K : never]: Handler<K>
}
