import type { FastifyRequest } from 'fastify'
import type { RouteName } from '@drover/protocol'
import { auditActionOf } from '@drover/protocol/summary'
import { trackDiskFull } from '../../context/commit.ts'
import type { Context } from '../../context/context.ts'
import { stringFieldOf } from '../../system/string-field.ts'
import { appendAudit, type NewAuditEntry } from '../../store/audit.ts'
import { readPlanHash } from '../../store/plans.ts'
import { isDiskFault } from '../../store/is-disk-fault.ts'
import { readRun } from '../../store/runs.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import type { Api } from '../types.ts'
import { targetClusterOf } from './cluster-scope.ts'

/**
 * These routes free disk space or end a session, so they still run on a full disk and are only written to the
 * service log.
 */
const ALLOWED_ON_FULL_DISK: readonly (RouteName | undefined)[] = [
  'artifact.remove',
  'copy.delete',
  'session.end',
]
const MAX_FIELD_CHARS = 300

type AuditedAction = Omit<NewAuditEntry, 'at' | 'outcome' | 'of' | 'why'>

/** Returns the request's target: its path parameters or, when it creates something, the name in its body. */
const targetOf = ({ params, body }: FastifyRequest): string =>
  (
    Object.values(params as Readonly<Record<string, string>>).join('/') ||
    (stringFieldOf(body, 'name') ?? '')
  ).slice(0, MAX_FIELD_CHARS)

const planIdOf = async (
  { db }: Context,
  { routeOptions, params }: FastifyRequest,
): Promise<string | null> => {
  const [{ id = '' }, options] = [params as { readonly id?: string }, routeOptions.config.route?.about]
  if (options === 'run') return (await readRun(db, id))?.forecast ?? null
  return options === 'forecast' ? id : null
}

/** Returns the action to audit, or null for read-only and unauthenticated requests. */
const auditedActionOf = async (context: Context, request: FastifyRequest): Promise<AuditedAction | null> => {
  const what = request.routeOptions.config.name ?? ''
  const { name: who, token = null, session } = (request as Partial<FastifyRequest>).principal ?? {}
  if (who === undefined || token === null || auditActionOf(what) === null) return null
  const plan = await planIdOf(context, request)
  return {
    who,
    token: token.id,
    via: session === undefined ? 'api' : 'page',
    from: unmapIpv4(request.ip),
    what,
    on: targetOf(request),
    cluster: await targetClusterOf(context, request),
    plan,
    hash: plan === null ? null : await readPlanHash(context.db, plan),
  }
}

/** Extracts audit fields from a response: the reason for a refusal, or the ID and hash of a new plan. */
const outcomeOf = (status: number, payload: unknown): Partial<NewAuditEntry> => {
  const text = typeof payload === 'string' ? payload : '{}'
  if (status >= 400)
    return {
      outcome: 'refused',
      why: ((JSON.parse(text) as { message?: string }).message ?? '').slice(0, MAX_FIELD_CHARS),
    }
  const [, plan, hash] = /^\{"id":"(fc-\w+)","hash":"(\w+)"/.exec(text) ?? []
  return plan === undefined || hash === undefined ? {} : { plan, hash }
}

/**
 * Writes one audit entry before a request is handled, and one with its outcome before the response is sent.
 * If the first entry can't be written, the request isn't executed.
 */
export const useAuditLog = (app: Api, context: Context): void => {
  const started = new WeakMap<FastifyRequest, { readonly deed: AuditedAction; readonly of: number | null }>()
  const append = (entry: NewAuditEntry) => trackDiskFull(context.state, () => appendAudit(context.db, entry))
  const logAuditFailure = ({ who, what, on }: AuditedAction, error: unknown): null => {
    context.log.error({ error }, `the audit log can't be written: ${who}, ${what} ${on}`)
    return null
  }
  app.addHook('preHandler', async (request) => {
    const action = await auditedActionOf(context, request)
    if (action === null) return
    const line = { ...action, at: context.wallTime(), outcome: 'asked', of: null, why: null } as const
    const of = await append(line).catch((error: unknown) => {
      if (isDiskFault(error) && ALLOWED_ON_FULL_DISK.includes(request.routeOptions.config.name))
        return logAuditFailure(action, error)
      throw error
    })
    started.set(request, { deed: action, of })
  })
  app.addHook('onSend', async (request, { statusCode }, payload) => {
    // Skip idempotent replays, which are already logged, and rate-limited requests, which could fill the
    // disk.
    const shouldRecord = statusCode !== 429 && (request.replay === null || statusCode >= 400)
    const { deed: action = shouldRecord ? await auditedActionOf(context, request) : null, of = null } =
      started.get(request) ?? {}
    if (action === null) return payload
    const line = { ...action, at: context.wallTime(), outcome: 'done', of, why: null } as const
    await append({ ...line, ...outcomeOf(statusCode, payload) }).catch((error: unknown) =>
      logAuditFailure(action, error),
    )
    return payload
  })
}
