import { DroverError } from '@drover/protocol'
import { epochStatementOf } from '../../hosts/sessions/coordinator-addresses.ts'
import { declareServersLost } from '../../failover/takeover/await-servers.ts'
import { receiveEpochStatement } from '../../fleet/leadership/supersede.ts'
import { recoveryView } from '../views/recovery.ts'
import { endHold, requireEndOfHold } from './helpers/end-hold.ts'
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
      await requireEndOfHold(context, body.digest, principal)
      await endHold(context, principal.name)
      return recoveryView(context)
    }),
}
