import type { FastifyRequest } from 'fastify'
import type { RouteName } from '@drover/protocol'
import { deedOf } from '@drover/protocol/say'
import { noting } from '../commit.ts'
import type { Context } from '../context.ts'
import { textIn } from '../loop/text-in.ts'
import { appendAudit, type NewAuditEntry } from '../store/audit.ts'
import { readForecastHash } from '../store/forecasts.ts'
import { isDiskFault } from '../store/is-disk-fault.ts'
import { readRun } from '../store/runs.ts'
import { unmapped } from '../unmapped.ts'
import type { Api } from './types.ts'
import { clusterAsked } from './within.ts'

/**
 * These routes free disk space or end a session, so they still run on a full disk and are only written to the
 * service log.
 */
const URGENT: readonly (RouteName | undefined)[] = ['artifact.remove', 'copy.delete', 'session.end']
const LONGEST = 300

type Deed = Omit<NewAuditEntry, 'at' | 'outcome' | 'of' | 'why'>

/** Returns the request's target: its path parameters or, when it creates something, the name in its body. */
const namedBy = ({ params, body }: FastifyRequest): string =>
  (Object.values(params as Readonly<Record<string, string>>).join('/') || (textIn(body, 'name') ?? '')).slice(
    0,
    LONGEST,
  )

const planOf = async ({ db }: Context, { routeOptions, params }: FastifyRequest): Promise<string | null> => {
  const [{ id = '' }, about] = [params as { readonly id?: string }, routeOptions.config.route?.about]
  if (about === 'run') return (await readRun(db, id))?.forecast ?? null
  return about === 'forecast' ? id : null
}

/** Returns the action to audit, or null for read-only and unauthenticated requests. */
const deedIn = async (context: Context, request: FastifyRequest): Promise<Deed | null> => {
  const what = request.routeOptions.config.name ?? ''
  const { name: who, token = null, session } = (request as Partial<FastifyRequest>).principal ?? {}
  if (who === undefined || token === null || deedOf(what) === null) return null
  const plan = await planOf(context, request)
  return {
    who,
    token: token.id,
    via: session === undefined ? 'api' : 'page',
    from: unmapped(request.ip),
    what,
    on: namedBy(request),
    cluster: await clusterAsked(context, request),
    plan,
    hash: plan === null ? null : await readForecastHash(context.db, plan),
  }
}

/** Extracts audit fields from a response: the reason for a refusal, or the ID and hash of a new plan. */
const readAnswer = (status: number, payload: unknown): Partial<NewAuditEntry> => {
  const text = typeof payload === 'string' ? payload : '{}'
  if (status >= 400)
    return {
      outcome: 'refused',
      why: ((JSON.parse(text) as { message?: string }).message ?? '').slice(0, LONGEST),
    }
  const [, plan, hash] = /^\{"id":"(fc-\w+)","hash":"(\w+)"/.exec(text) ?? []
  return plan === undefined || hash === undefined ? {} : { plan, hash }
}

/**
 * Writes one audit entry before a request is handled, and one with its outcome before the response is sent.
 * If the first entry can't be written, the request isn't executed.
 */
export const useRecord = (app: Api, context: Context): void => {
  const asked = new WeakMap<FastifyRequest, { readonly deed: Deed; readonly of: number | null }>()
  const append = (entry: NewAuditEntry) => noting(context.world, () => appendAudit(context.db, entry))
  const unwritten = ({ who, what, on }: Deed, error: unknown): null => {
    context.log.error({ error }, `the audit log can't be written: ${who}, ${what} ${on}`)
    return null
  }
  app.addHook('preHandler', async (request) => {
    const deed = await deedIn(context, request)
    if (deed === null) return
    const line = { ...deed, at: context.wallTime(), outcome: 'asked', of: null, why: null } as const
    const of = await append(line).catch((error: unknown) => {
      if (isDiskFault(error) && URGENT.includes(request.routeOptions.config.name))
        return unwritten(deed, error)
      throw error
    })
    asked.set(request, { deed, of })
  })
  app.addHook('onSend', async (request, { statusCode }, payload) => {
    // Skip idempotent replays, which are already logged, and rate-limited requests, which could fill the
    // disk.
    const isNews = statusCode !== 429 && (request.replay === null || statusCode >= 400)
    const { deed = isNews ? await deedIn(context, request) : null, of = null } = asked.get(request) ?? {}
    if (deed === null) return payload
    const line = { ...deed, at: context.wallTime(), outcome: 'done', of, why: null } as const
    await append({ ...line, ...readAnswer(statusCode, payload) }).catch((error: unknown) =>
      unwritten(deed, error),
    )
    return payload
  })
}
