import { EPOCH_SEEN } from '../enrol/note-epoch.ts'
import { readSetting } from '../store/settings.ts'
import type { Handlers } from './types.ts'

/**
 * The health check: ok if the database works and no host has seen a newer epoch. It needs no token and
 * reveals no names.
 */
export const health: Handlers<'health'> = {
  'health.read': async ({ db, epoch, version, world }) => {
    const { database, isLatest } = await readSetting<number>(db, EPOCH_SEEN).then(
      (seen) => ({
        database: world.disk.isFull ? ('failed' as const) : ('ok' as const),
        isLatest: (seen ?? 0) <= epoch,
      }),
      () => ({ database: 'failed' as const, isLatest: true }),
    )
    const active = [...world.hosts.values()].filter((host) => host.state === 'active')
    return {
      status: database === 'ok' && isLatest ? ('ok' as const) : ('degraded' as const),
      version,
      epoch,
      hosts: active.length,
      online: active.filter((host) => world.live.get(host.id)?.online === true).length,
      database,
    }
  },
}
