import type { Context } from '../../fleet/context.ts'
import type { HubSession } from '../../fleet/hub/index.ts'
import type { Publisher } from '../shared-files/publisher.ts'
import { syncSmallFiles } from '../shared-files/small-files.ts'
import { sendTakeoverInfo } from '../../hosts/sessions/coordinator-addresses.ts'
import type { Task } from '../../fleet/task.ts'
import { type Machine, refreshCoordinators } from './known-coordinators.ts'

const RECONNECTS_PER_RUN = 50

/**
 * Hosts get the coordinators' URLs when they connect, so after a new URL appears they are made to reconnect,
 * a few at a time. All hosts are first sent the URL as a fallback address, in case this coordinator fails
 * before they have reconnected.
 */
const createWatcher = (machine: Machine, atStart: readonly string[]) => {
  let announced = atStart
  let outdated: HubSession[] = []
  return async (context: Context): Promise<void> => {
    for (const session of outdated.splice(0, RECONNECTS_PER_RUN))
      if (context.hub().session(session.nodeId) === session) session.close(1001)
    await refreshCoordinators(context, machine)
    const urls = context.settings.advertise
    const hasNewUrl = urls.some((url) => !announced.includes(url))
    announced = urls
    if (!hasNewUrl) return
    outdated = [...context.hub().sessions()]
    for (const session of outdated) sendTakeoverInfo(context, session)
  }
}

export const syncKeys = ({ db, dataDir }: Pick<Context, 'db' | 'dataDir'>): Promise<void> =>
  syncSmallFiles(db, dataDir, 'active')

/** The active coordinator's tasks on PostgreSQL. */
export const createSharingTasks = (
  { settings }: Pick<Context, 'settings'>,
  { machine, publisher }: { readonly machine: Machine; readonly publisher: Publisher },
): readonly Task[] => [
  {
    name: 'watch-standbys',
    summary: 'Checks which standbys are there, and tells the hosts about new ones',
    everyMs: 1_000,
    run: createWatcher(machine, settings.advertise),
  },
  {
    name: 'share-keys',
    summary: 'Synchronises the keys, the shared settings and the list of removed hosts with the database',
    everyMs: 1_000,
    run: syncKeys,
  },
  {
    name: 'share-files',
    summary: 'Stores new artifacts and backups in the database for the standbys, and removes deleted ones',
    everyMs: 2_000,
    atStart: true,
    run: (_context, signal) => publisher.publishAll(signal),
  },
  {
    name: 'prune-shared-files',
    summary: 'Removes what interrupted writes of shared files have left in the database',
    everyMs: 3_600_000,
    atStart: true,
    run: publisher.cleanUp,
  },
]
