import { copyDatabase, isEmptyDatabase } from '../../store/copy-database.ts'
import { countCoordinators } from '../../store/postgres/lock.ts'
import { openPostgres } from '../../store/postgres/open.ts'
import { parsePostgresUrl } from '../../store/postgres/parse-url.ts'
import { readSetting, writeSetting } from '../../store/settings.ts'
import { openStagedBackup } from '../../store/sqlite/restore-database.ts'
import { refuseCommand } from './arguments.ts'
import type { DatabaseCommandContext } from './init.ts'

/**
 * Throws if any coordinator other than this machine's service uses the database, because that coordinator
 * would take over during the restore.
 */
export const assertNoOtherCoordinator = async (url: string, isServiceRunning: boolean): Promise<void> => {
  const target = parsePostgresUrl(url)
  const others = (await countCoordinators(target)) - (isServiceRunning ? 1 : 0)
  if (others > 0)
    refuseCommand(
      `${others === 1 ? 'another coordinator is' : `${String(others)} other coordinators are`} using PostgreSQL at ${target.label}. Nothing was changed.
Stop ${others === 1 ? 'it' : 'them'}, then run this again. On each machine: sudo systemctl stop drover-coordinator`,
    )
}

/** What a restore found: whether there was a database to keep, and whether its epoch was carried over. */
export type Replaced = { readonly wasThere: boolean; readonly hasEpoch: boolean }

/**
 * Replaces PostgreSQL's data with a validated backup, in one transaction and under the coordinator's lock.
 * The previous data is first written to `rollbackCopy`.
 */
export const replacePostgresData = async (
  staged: string,
  { url, rollbackCopy }: { readonly url: string; readonly rollbackCopy: string },
  { nativeBinding }: DatabaseCommandContext,
): Promise<Replaced> => {
  await using live = await openPostgres(url, { nativeBinding })
  const epoch = await readSetting(live.db, 'epoch')
  const wasThere = epoch !== null || !(await isEmptyDatabase(live.db))
  if (wasThere) await live.backup(rollbackCopy)
  using source = openStagedBackup(staged, nativeBinding)
  const { db } = source
  await writeSetting(db, { key: 'is-backup', value: true })
  // Hosts refuse a coordinator with a lower epoch than they have seen.
  if (epoch !== null && epoch > ((await readSetting(db, 'epoch')) ?? 0))
    await writeSetting(db, { key: 'epoch', value: epoch })
  await copyDatabase(db, live.db, { replace: true })
  return { wasThere, hasEpoch: epoch !== null }
}
