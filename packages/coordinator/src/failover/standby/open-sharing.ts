import { existsSync } from 'node:fs'
import { createFollower } from '../shared-files/follower.ts'
import { createPublisher, type Publisher } from '../shared-files/publisher.ts'
import { checkKek, syncSmallFiles } from '../shared-files/small-files.ts'
import { urlsOf } from '../../fleet/leadership/coordinators.ts'
import type { Db } from '../../store/db.ts'
import { readCoordinators } from '../../store/postgres/coordinators.ts'
import { readSetting } from '../../store/settings.ts'
import { type DataDir, readKeyEncryptionKey, readSettings } from '../../system/data-dir.ts'
import { dataFileError } from '../../system/data-file-error.ts'
import type { Log } from '../../system/log.ts'
import { activateNextSigningKey } from '../../system/next-signing-key.ts'
import { certifyUrls } from './known-coordinators.ts'

/**
 * Throws if this data directory has been used with PostgreSQL but the database is empty. The coordinator
 * would otherwise start with its old keys and refuse all of its hosts.
 */
const assertNotEmptied = async (db: Db, home: DataDir): Promise<void> => {
  if (!existsSync(home.sharedRevisions) || (await readSetting(db, 'epoch')) !== null) return
  if ((await checkKek(db, readKeyEncryptionKey(home))) !== 'none') return
  throw dataFileError(
    home.root,
    'belongs to an installation on PostgreSQL, but the database is empty',
    `Check the database URL, or restore a backup: sudo drover-coordinator restore\nTo start without hosts and clusters instead, delete ${home.sharedRevisions}.`,
  )
}

/**
 * Brings the data directory up to date once this coordinator has the lock, and activates a new signing key
 * that is ready. The keys are stored before they are used, so a successor never signs with an older one.
 */
export const openSharing = async (db: Db, home: DataDir, log: Log): Promise<Publisher> => {
  await assertNotEmptied(db, home)
  await syncSmallFiles(db, home, 'active')
  await activateNextSigningKey(home, ((await readSetting(db, 'epoch')) ?? 0) + 1)
  await certifyUrls(home, urlsOf([{ urls: readSettings(home).advertise }, ...(await readCoordinators(db))]))
  await syncSmallFiles(db, home, 'active')
  const follower = createFollower(db, home.root)
  await follower.catchUp(new AbortController().signal, ({ path }) =>
    log.info({}, `copying ${path} before taking over`),
  )
  const { pendingFiles, problem } = follower.status()
  if (problem !== null)
    log.error({}, `taking over without ${String(pendingFiles)} of the shared files: ${problem}`)
  return createPublisher(db, home.root, follower.held())
}
