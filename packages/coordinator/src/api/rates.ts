import type { FastifyReply, FastifyRequest } from 'fastify'
import type { RateClass, Route } from '@drover/protocol'
import type { Context } from '../context.ts'
import { type Budgets, createBudgets } from './budgets.ts'
import type { ApiLimits } from './limits.ts'
import { RateError } from './rate-error.ts'
import type { Api } from './types.ts'

/**
 * Charges a request to the caller's rate limits before its body is read. Throws a RateError if a limit is
 * exceeded.
 */
export type Spend = (request: FastifyRequest, reply: FastifyReply, who: string) => void

const STREAM_WAIT_MS = 30_000

/**
 * Applies rate limits by the class that a route declares. A specific class is charged in addition to the
 * general one, and refunded if the response is an error. Downloads are charged only to their own class, and
 * failed sign-ins aren't refunded.
 */
export const useRates = (app: Api, { now }: Pick<Context, 'now'>, limits: ApiLimits): Spend => {
  const budgets = new Map<RateClass, Budgets>(
    (Object.keys(limits.budgets) as RateClass[]).map((each) => [
      each,
      createBudgets(limits.budgets[each], now),
    ]),
  )
  const streams = createStreams(limits.streams)
  app.decorateRequest('spent', null)
  app.addHook('onResponse', async (request, reply) => {
    const { spent } = request
    if (spent !== null && spent.rate !== 'sign-in' && reply.statusCode >= 400)
      budgets.get(spent.rate)?.give(spent.who)
  })
  return (request, reply, who) => {
    const { rate = 'general', gives }: Partial<Route> = request.routeOptions.config.route ?? {}
    if (rate !== 'download') budgets.get('general')?.take(who)
    if (rate !== 'general') {
      budgets.get(rate)?.take(who)
      request.spent = { rate, who }
    }
    if (gives === 'events') streams.open(request.principal.session?.cookie ?? who, reply)
  }
}

/** Counts the open event streams of each user or web session. */
const createStreams = (most: number): { readonly open: (who: string, reply: FastifyReply) => void } => {
  const counts = new Map<string, number>()
  const add = (who: string, change: 1 | -1): void => {
    const next = (counts.get(who) ?? 0) + change
    if (next > 0) counts.set(who, next)
    else counts.delete(who)
  }
  return {
    open: (who, { raw }) => {
      if ((counts.get(who) ?? 0) >= most)
        throw new RateError(`the limit is ${String(most)} open event streams for one person`, STREAM_WAIT_MS)
      if (raw.destroyed) return
      add(who, 1)
      raw.once('close', () => add(who, -1))
    },
  }
}
