import { createMessage, DroverError, hasPermission } from '@drover/protocol'
import { startGracePeriods } from '../../../backups/retention/grace-periods.ts'
import type { Context } from '../../../fleet/context.ts'
import { saveDatabaseRestoreRecord } from '../../../fleet/database-restore-hold.ts'
import type { Principal } from '../../../store/auth/api-tokens.ts'
import { recoveryView } from '../../views/recovery.ts'

/** Throws unless the caller may end the restore hold, and has read the current report. */
export const requireEndOfHold = async (
  context: Context,
  digest: string,
  { role, cluster }: Principal,
): Promise<void> => {
  if (!hasPermission(role, 'admin') || cluster !== null)
    throw new DroverError('auth.forbidden', 'only an admin of all clusters can end the restore hold')
  const report = await recoveryView(context)
  if (report.held && digest !== report.digest)
    throw new DroverError(
      'resource.conflict',
      'hosts have reported more since you read the report: run the command again',
    )
}

/** Turns the automatic actions back on after a database restore. Call it while holding the lock. */
export const endHold = async (context: Context, by: string): Promise<void> => {
  const { restore } = context.state.recovery
  if (restore === null || restore.confirmed !== null) return
  const at = context.now()
  const events = [{ at, said: createMessage('recovery.confirmed', { who: by }) }]
  // The restored specs may keep fewer backups than the lost ones did.
  const gracePeriods = [...context.state.clusters.values()].flatMap((cluster) =>
    startGracePeriods(context, cluster, () => true),
  )
  const confirmed = { ...restore, hosts: {}, reported: {}, confirmed: { by, at } }
  await saveDatabaseRestoreRecord(context, confirmed, { events, gracePeriods })
  context.wake(null)
}
