import { once, type TaskResponse } from '@drover/protocol'
import { specJsonSchemaText } from '@drover/protocol/spec'
import { signKeyRotationRecord, toBase64Url } from '@drover/protocol/node'
import { isPageNavigation, sendPageFile } from '../responses/web-page.ts'
import type { Handlers } from '../types.ts'
import { readSetting } from '../../store/settings.ts'
import type { Context } from '../../fleet/context.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import { isSuperseded } from '../../fleet/state/recovery.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** Lists the background tasks with their last run and errors. */
const tasksView = ({ tasks }: FleetState): TaskResponse[] =>
  [...tasks].map(([name, { summary, everyMs, state, lastRun, lastError, failures }]) => ({
    name,
    summary,
    everyMs,
    state,
    lastRun,
    lastError,
    failures: [...failures].map(([cluster, failure]) => ({ cluster, ...failure })),
  }))

/**
 * Handlers for the coordinator itself: the API index and web page, health, the history of its keys, and
 * background tasks.
 */
export const coordinatorHandlers: Handlers<'api' | 'health' | 'succession' | 'task'> = {
  'api.start': async ({ version, assets }, request, reply) =>
    isPageNavigation(request) && assets.page.size > 0
      ? sendPageFile(assets, reply)
      : reply.type('application/json').send(`${JSON.stringify({ ...API_INDEX, version }, null, 2)}\n`),

  'api.page': async ({ assets }, { params }, reply) => sendPageFile(assets, reply, params.file),

  'api.description': async (_context, { server }, reply) =>
    reply.type('application/json').send(`${JSON.stringify(server.swagger(), null, 2)}\n`),

  'api.spec-schema': async (_context, _request, reply) => reply.type('application/json').send(specSchema()),

  /**
   * The health check. It needs no token and reveals no names. The status is degraded if the database fails,
   * or if a host has seen a higher coordinator start counter (epoch) than ours.
   */
  'health.read': async ({ db, epoch, version, state }) => {
    const { database, isLatest } = await readSetting(db, 'epoch-seen').then(
      (seen) => ({
        database: state.disk.isFull ? ('failed' as const) : ('ok' as const),
        isLatest: (seen ?? 0) <= epoch && !isSuperseded(state),
      }),
      () => ({ database: 'failed' as const, isLatest: true }),
    )
    const active = [...state.hosts.values()].filter((host) => host.state === 'active')
    return {
      status: database === 'ok' && isLatest ? ('ok' as const) : ('degraded' as const),
      version,
      epoch,
      hosts: active.length,
      online: active.filter((host) => state.live.get(host.id)?.online === true).length,
      database,
    }
  },

  /**
   * Serves the signed chain of key changes, with which clients that know an older key verify that this is the
   * same coordinator.
   */
  'succession.read': async (context) => ({
    succession: [...context.keys.succession, recordOf(context)],
  }),

  /** Lists the coordinator's background tasks and their status. */
  'task.list': async ({ state }) => tasksView(state),
}

const specSchema = once(specJsonSchemaText)

const API_INDEX = {
  name: 'Drover coordinator',
  openapi: '/openapi.json',
  health: '/api/v1/health',
  token: 'Create one with `drover token create --role viewer`, and send it as `Authorization: Bearer TOKEN`',
  example: 'GET /api/v1/hosts',
} as const

/**
 * The signed record of the coordinator's current keys and start counter (epoch). They don't change while it
 * runs, so the record is signed once and cached.
 */
const recordOf = memoizeByIdentity(
  ({ keys: { signing, pin }, epoch }: Pick<Context, 'keys' | 'epoch'>): string =>
    signKeyRotationRecord({ serial: epoch, key: toBase64Url(signing.publicKey), pin }, signing),
)
