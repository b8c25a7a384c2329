import type { Context } from '../context.ts'
import { readSetting } from '../../store/settings.ts'

/**
 * Call it right before deleting something that a successor also uses. The query runs on the connection that
 * holds the lock, so it fails if this coordinator was frozen or cut off meanwhile.
 */
export const confirmActive = async ({ db }: Pick<Context, 'db'>): Promise<void> =>
  void (await readSetting(db, 'epoch'))
