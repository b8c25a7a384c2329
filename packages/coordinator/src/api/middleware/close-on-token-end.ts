import type { ServerResponse } from 'node:http'
import type { Context } from '../../fleet/context.ts'
import type { ApiTokenRow } from '../../store/api-tokens.ts'

/** The longest delay that setTimeout supports. */
const MAX_TIMER_MS = 2 ** 31 - 1

/** Keeps a response open only while the token is valid. */
export type TokenLifetimeGuard = (token: ApiTokenRow, raw: ServerResponse) => void

/**
 * Returns a function that ties a long-lived response or upload to its token. The connection is closed when
 * the token is revoked or expires.
 */
export const createTokenLifetimeGuard = ({
  listen,
  wallTime,
}: Pick<Context, 'listen' | 'wallTime'>): TokenLifetimeGuard => {
  const open = new Map<string, Set<ServerResponse>>()
  listen(({ said: message }) => {
    if (message.code !== 'token.ended') return
    for (const raw of open.get(String(message.args['id'])) ?? []) raw.destroy()
  })
  return ({ id, expires_at }, raw) => {
    if (raw.destroyed) return
    const all = open.get(id) ?? new Set()
    open.set(id, all.add(raw))
    let timer: NodeJS.Timeout | undefined
    const arm = (): void => {
      const remainingMs = expires_at - wallTime()
      if (remainingMs <= 0) return void raw.destroy()
      timer = setTimeout(arm, Math.min(remainingMs, MAX_TIMER_MS)).unref()
    }
    raw.once('close', () => {
      clearTimeout(timer)
      all.delete(raw)
      if (all.size === 0) open.delete(id)
    })
    arm()
  }
}
