import { raiseEpochToHighestSeen } from '../../store/settings.ts'
import { openDatabase } from '../startup/open-database.ts'
import { promoteOverLaterTerm } from '../../failover/takeover/take-over.ts'
import type { DatabaseCommandContext } from './init.ts'

/**
 * `promote`: raises the stored epoch (the coordinator's start counter) to the highest that any host has
 * reported, because hosts refuse a coordinator with a lower one. If another coordinator has taken over, this
 * one takes over from it. Both take effect at the next startup. Returns the text to print.
 */
export const runPromoteCommand = async (target: DatabaseCommandContext): Promise<string> => {
  await using opened = await openDatabase(target.dataDir, target)
  const { db } = opened
  if (await promoteOverLaterTerm(db, target.now))
    return 'this coordinator takes over at its next start, and the other one then stops; restart the service now: systemctl restart drover-coordinator\nIts database may be out of date, so then check it: drover recovery'
  const { epoch, seen } = await raiseEpochToHighestSeen(db)
  if (seen <= epoch)
    return 'nothing to do: no connected host has seen a newer coordinator. If hosts still refuse orders, restart the service: systemctl restart drover-coordinator'
  return 'hosts will accept orders from this coordinator after its next start; restart the service now: systemctl restart drover-coordinator'
}
