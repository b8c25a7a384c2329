import { EPOCH_SEEN_SETTING } from '../enrolment/record-newer-epoch.ts'
import { readSetting, writeSetting } from '../store/settings.ts'
import { openDatabase } from '../startup/open-database.ts'
import { transact } from '../store/transact.ts'
import type { CommandTarget } from './init.ts'

/**
 * Raises the stored epoch to the highest that any host has reported, so that the next startup exceeds it.
 * Returns the text to print.
 */
export const runPromoteCommand = async (target: CommandTarget): Promise<string> => {
  const { db, close } = await openDatabase(target.dataDir, target)
  try {
    return await transact(db, async (trx) => {
      const epoch = (await readSetting<number>(trx, 'epoch')) ?? 0
      const seen = (await readSetting<number>(trx, EPOCH_SEEN_SETTING)) ?? 0
      if (seen <= epoch)
        return 'nothing to do: no connected host has seen a newer coordinator. If hosts still refuse orders, restart the service: systemctl restart drover-coordinator'
      await writeSetting(trx, { key: 'epoch', value: seen })
      return 'hosts will accept orders from this coordinator after its next start; restart the service now: systemctl restart drover-coordinator'
    })
  } finally {
    await close()
  }
}
