import { DroverError, type HostId, say, type Snapshot } from '@drover/protocol'
import { commitTold } from '../commit.ts'
import type { Context } from '../context.ts'
import { copyKeys } from './copy-keys.ts'
import { proveCopy } from './open-copy.ts'
import { wordOf } from './word-of.ts'

/**
 * Verifies a fully received upload and stores it as a backup. A damaged upload is removed. After any other
 * error it stays, so that the next attempt doesn't send it all again.
 */
export const takeCopy = async (context: Context, snapshot: Snapshot, from: HostId): Promise<void> => {
  const { copies } = context
  try {
    await proveCopy(await copies.read(snapshot, 'begun'), await copyKeys(context, snapshot), snapshot)
  } catch (error) {
    if (error instanceof DroverError && error.code === 'copy.damaged') await copies.remove(snapshot, 'begun')
    throw error
  }
  await context.uploads.withCopyLock(snapshot, async () => {
    await copies.keep(snapshot)
    await context.turn(async () => {
      const now = context.now()
      const { cluster, name, bytes } = snapshot
      // The file is the source of truth, so the backup counts even if the disk has no room for its row.
      await commitTold(context, {
        copies: [{ snapshot, since: now, from, word: await wordOf(context, snapshot), checkedAt: now }],
        events: [{ at: now, cluster, said: say('snapshot.copied', { cluster, name, bytes }) }],
      })
      context.wake(cluster)
    })
  })
}
