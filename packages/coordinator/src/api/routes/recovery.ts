import { DroverError, createMessage } from '@drover/protocol'
import { saveDatabaseRestoreRecord } from '../../fleet/database-restore-hold.ts'
import { epochStatementOf } from '../../hosts/sessions/coordinator-addresses.ts'
import { declareServersLost } from '../../failover/takeover/await-servers.ts'
import { receiveEpochStatement } from '../../fleet/leadership/supersede.ts'
import { recoveryView } from '../views/recovery.ts'
import { startGracePeriods } from '../../backups/grace-periods.ts'
import type { Handlers } from '../types.ts'

/**
 * Handlers for recovery after the coordinator's database was restored: read the report, and confirm it as an
 * admin to resume automatic actions. Two coordinators also compare their epochs here.
 */
export const recoveryHandlers: Handlers<'recovery'> = {
  'recovery.read': async (context) => recoveryView(context),

  'recovery.lost': (context, { body, principal }) =>
    context.withLock(async () => {
      await declareServersLost(context, body.hosts, principal.name)
      context.wake(null)
      return recoveryView(context)
    }),

  'recovery.announce': async (context, { body }) => {
    if (!(await receiveEpochStatement(context, body)))
      throw new DroverError('auth.forbidden', "the statement isn't signed with this coordinator's key")
    return epochStatementOf(context)
  },

  'recovery.confirm': (context, { body, principal }) =>
    context.withLock(async () => {
      const { restore } = context.state.recovery
      if (restore === null || restore.confirmed !== null) return recoveryView(context)
      if (body.digest !== (await recoveryView(context)).digest)
        throw new DroverError(
          'resource.conflict',
          'hosts have reported more since you read the report: run drover recovery confirm again',
        )
      const at = context.now()
      const by = principal.name
      const events = [{ at, said: createMessage('recovery.confirmed', { who: by }) }]
      // The restored specs may keep fewer backups than the lost ones did.
      const gracePeriods = [...context.state.clusters.values()].flatMap((cluster) =>
        startGracePeriods(context, cluster, () => true),
      )
      const confirmed = { ...restore, hosts: {}, confirmed: { by, at } }
      await saveDatabaseRestoreRecord(context, confirmed, { events, gracePeriods })
      context.wake(null)
      return recoveryView(context)
    }),
}
