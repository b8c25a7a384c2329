import type { FastifyRequest } from 'fastify'
import { HostLabelsBodySchema, type Problem, type RouteName } from '@drover/protocol'
import { readKubeconfigId } from '@drover/protocol/kubeconfig'
import { auditActionOf } from '@drover/protocol/summary'
import { trackDiskFull } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import { stringFieldOf } from '../../system/string-field.ts'
import { appendAudit, type NewAuditEntry } from '../../store/auth/audit.ts'
import { readPlanHash } from '../../store/plans.ts'
import { isDiskFault } from '../../store/is-disk-fault.ts'
import { readRun } from '../../store/runs.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import type { Api } from '../types.ts'
import { targetClusterOf } from './cluster-scope.ts'

/**
 * Returns the labels that a request sets and removes, for its audit entry, because its path has only the
 * host.
 */
const labelDetailsOf = ({ routeOptions, body }: FastifyRequest): string => {
  const change =
    routeOptions.config.name === 'host-label.update' ? HostLabelsBodySchema.safeParse(body).data : undefined
  if (change === undefined) return ''
  const set = Object.entries(change.set).map(([key, value]) => `${key}=${value}`)
  return ` (${[...set, ...change.remove.map((key) => `${key}-`)].join(' ')})`
}

type Deps = Pick<Context, 'db' | 'state' | 'log' | 'wallTime'>

/**
 * Routes that still run when the disk is too full for an audit entry, because they free disk space or end a
 * session. They are then recorded only in the service log.
 */
const ALLOWED_ON_FULL_DISK: readonly (RouteName | undefined)[] = [
  'artifact.remove',
  'copy.delete',
  'volume.delete-backups',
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

/** Returns the host and the reason of a mute or unmute, which aren't part of its path. */
const muteDetailsOf = ({ routeOptions: { config }, body, query }: FastifyRequest): string => {
  if (config.name !== 'condition.mute' && config.name !== 'condition.unmute') return ''
  const source = config.name === 'condition.mute' ? body : query
  const [host = '', reason = ''] = ['host', 'reason'].map((field) => stringFieldOf(source, field) ?? '')
  const details = [host && ` on ${host}`, reason && ` because ${JSON.stringify(reason)}`]
  return details.join('').slice(0, MAX_FIELD_CHARS)
}

/** Returns the user, role and ID of a requested personal kubeconfig. The body may be invalid. */
const kubeconfigDetailsOf = ({ routeOptions: { config }, body }: FastifyRequest, caller: string): string => {
  const role = stringFieldOf(body, 'role')
  if (config.name !== 'kubeconfig.issue' || role === null) return ''
  const user = (stringFieldOf(body, 'user') ?? caller).slice(0, 63)
  const id = readKubeconfigId((stringFieldOf(body, 'request') ?? '').slice(0, 1024), user)
  return ` to ${user} with the role ${role}${id === null ? '' : ` (${id})`}`.slice(0, MAX_FIELD_CHARS)
}

/** Returns the path that is read in a volume's backup, and what a restore does with it. */
const fileDetailsOf = ({ routeOptions: { config }, query, body }: FastifyRequest): string => {
  if (!['volume.files', 'volume.download', 'volume.restore-file'].includes(config.name ?? '')) return ''
  const quote = (text: string): string => JSON.stringify(text).slice(0, MAX_FIELD_CHARS)
  const as = stringFieldOf(body, 'as')
  const overwrites = (body as { readonly overwrite?: unknown } | null | undefined)?.overwrite === true
  const path = quote(stringFieldOf(body ?? query, 'path') ?? '/')
  return ` (${path}${as === null ? '' : ` as ${quote(as)}`}${overwrites ? ', overwriting' : ''})`
}

const planIdOf = async ({ db }: Deps, { routeOptions, params }: FastifyRequest): Promise<string | null> => {
  const { id = '' } = params as { readonly id?: string }
  const subject = routeOptions.config.route?.about
  if (subject === 'run') return (await readRun(db, id))?.planId ?? null
  return subject === 'forecast' ? id : null
}

/** Returns the action to audit, or null for read-only and unauthenticated requests. */
const auditedActionOf = async (context: Deps, request: FastifyRequest): Promise<AuditedAction | null> => {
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
    on: `${targetOf(request)}${muteDetailsOf(request)}${fileDetailsOf(request)}${kubeconfigDetailsOf(request, who)}${labelDetailsOf(request).slice(0, MAX_FIELD_CHARS)}`,
    cluster: await targetClusterOf(context, request),
    plan,
    hash: plan === null ? null : await readPlanHash(context.db, plan),
  }
}

/** Returns the reason in an error response, which may be a stored one that is being replayed. */
const refusalOf = (payload: unknown): Partial<NewAuditEntry> => {
  const { message = '' } = typeof payload === 'string' ? (JSON.parse(payload) as Partial<Problem>) : {}
  return { outcome: 'refused', why: message.slice(0, MAX_FIELD_CHARS) }
}

const createdPlanOf = ({ plan }: FastifyRequest): Partial<NewAuditEntry> =>
  plan === null ? {} : { plan: plan.id, hash: plan.hash }

/**
 * Writes one audit entry before a request is handled, and one with its outcome before the response is sent.
 * If the first entry can't be written, the request isn't executed.
 */
export const useAuditLog = (app: Api, context: Deps): void => {
  app.decorateRequest('plan', null)
  const started = new WeakMap<
    FastifyRequest,
    { readonly action: AuditedAction; readonly of: number | null }
  >()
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
    started.set(request, { action, of })
  })
  app.addHook('onSend', async (request, { statusCode }, payload) => {
    // Skip idempotent replays, which are already logged, and rate-limited requests, which could fill the
    // disk.
    const shouldRecord = statusCode !== 429 && (request.replay === null || statusCode >= 400)
    const { action = shouldRecord ? await auditedActionOf(context, request) : null, of = null } =
      started.get(request) ?? {}
    if (action === null) return payload
    const line = { ...action, at: context.wallTime(), outcome: 'done', of, why: null } as const
    const outcome = statusCode >= 400 ? refusalOf(payload) : createdPlanOf(request)
    await append({ ...line, ...outcome }).catch((error: unknown) => logAuditFailure(action, error))
    return payload
  })
}
