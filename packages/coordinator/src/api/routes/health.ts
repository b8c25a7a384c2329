import { EPOCH_SEEN_SETTING } from '../../enrolment/record-newer-epoch.ts'
import { readSetting } from '../../store/settings.ts'
import type { Handlers } from '../types.ts'

/**
 * The health check: ok if the database works and no host has seen a newer epoch. It needs no token and
 * reveals no names.
 */
export const healthHandlers: Handlers<'health'> = {
  'health.read': async ({ db, epoch, version, state }) => {
    const { database, isLatest } = await readSetting<number>(db, EPOCH_SEEN_SETTING).then(
      (seen) => ({
        database: state.disk.isFull ? ('failed' as const) : ('ok' as const),
        isLatest: (seen ?? 0) <= epoch,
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
}
