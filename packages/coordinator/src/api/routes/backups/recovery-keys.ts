import { DroverError } from '@drover/protocol'
import { MAX_RECOVERY_KEYS, type RecoveryKeyResponse } from '@drover/protocol/backups'
import { checkRecipient, generateRecoveryKey } from '../../../backups/archives/archive-keys.ts'
import { CONVERT_BACKUPS_TASK } from '../../../backups/snapshots/convert-backups.ts'
import { commit } from '../../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../../fleet/context.ts'
import { wakeTask } from '../../../fleet/state/tasks.ts'
import { readRecoveryKeys } from '../../../store/backups/recovery-keys.ts'
import type { Handlers } from '../../types.ts'
import { RECORD_NAMES } from '../../../fleet/revocations.ts'

type Deps = ChangeDeps & Pick<Context, 'wallTime'>

const addRecipient = (context: Deps, recipient: string, by: string): Promise<RecoveryKeyResponse> =>
  context.withLock(async () => {
    const all = await readRecoveryKeys(context.db)
    const known = all.find((one) => one.recipient === recipient)
    if (known !== undefined) return known
    if (all.length >= MAX_RECOVERY_KEYS)
      throw new DroverError(
        'resource.conflict',
        `there are already ${String(all.length)} recovery keys: remove one first`,
      )
    const removedAt = context.removals.removedUpTo(RECORD_NAMES.recoveryKey(recipient))
    const added = { recipient, addedAt: Math.max(context.wallTime(), removedAt + 1), by }
    await commit(context, { settings: [{ key: 'recovery-keys', value: [...all, added] }] })
    wakeTask(context.state, CONVERT_BACKUPS_TASK)
    return added
  })

/** Handlers for the recovery keys, which open every backup. */
export const recoveryKeyHandlers: Handlers<'recovery-key'> = {
  'recovery-key.list': async ({ db }) => [...(await readRecoveryKeys(db))],

  'recovery-key.create': async (context, { principal }) => {
    const { recipient, text } = await generateRecoveryKey(context.keys.signing.publicKey)
    return { ...(await addRecipient(context, recipient, principal.name)), text }
  },

  'recovery-key.add': async (context, { params: { recipient }, principal }) => {
    await checkRecipient(recipient)
    return addRecipient(context, recipient, principal.name)
  },

  'recovery-key.remove': (context, { params: { recipient } }) =>
    context.withLock(async () => {
      const all = await readRecoveryKeys(context.db)
      const removed = all.find((one) => one.recipient === recipient)
      if (removed === undefined)
        throw new DroverError('resource.unknown', `there is no recovery key ${recipient}`)
      if (all.length === 1)
        throw new DroverError(
          'resource.conflict',
          'this is the last recovery key: first create another with drover backup key create',
        )
      await commit(context, {
        settings: [{ key: 'recovery-keys', value: all.filter((one) => one !== removed) }],
      })
      context.removals.addRecord(RECORD_NAMES.recoveryKey(recipient), removed.addedAt)
      return removed
    }),
}
