import { DroverError, say } from '@drover/protocol'
import { saveRestore } from '../loop/restore-hold.ts'
import { showRecovery } from '../show/recovery.ts'
import type { Handlers } from './types.ts'

/**
 * Handlers for recovery after the coordinator's database was restored: read the report, and confirm it as an
 * admin to resume automatic actions.
 */
export const recovery: Handlers<'recovery'> = {
  'recovery.read': async (context) => showRecovery(context),

  'recovery.confirm': (context, { body, principal }) =>
    context.turn(async () => {
      const { restore } = context.world.recovery
      if (restore === null || restore.confirmed !== null) return showRecovery(context)
      if (body.digest !== showRecovery(context).digest)
        throw new DroverError(
          'resource.conflict',
          'hosts have reported more since you read the report: run drover recovery confirm again',
        )
      const [at, by] = [context.now(), principal.name]
      const events = [{ at, said: say('recovery.confirmed', { who: by }) }]
      await saveRestore(context, { ...restore, hosts: {}, confirmed: { by, at } }, { events })
      context.wake(null)
      return showRecovery(context)
    }),
}
