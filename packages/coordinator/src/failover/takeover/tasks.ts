import { presentEpochStatement } from '@drover/protocol/node'
import type { Context } from '../../fleet/context.ts'
import { isRehearsal, isSuperseded } from '../../fleet/state/recovery.ts'
import type { Task } from '../../fleet/task.ts'
import { epochStatementOf, shareHolderUrls } from '../../hosts/sessions/coordinator-addresses.ts'
import { receiveEpochStatement, supersedeOnNewerBackup } from '../../fleet/leadership/supersede.ts'

const ANNOUNCE_FOR_MS = 30 * 86_400_000
const TIMEOUT_MS = 5_000

/**
 * Sends this coordinator's epoch to every address where another coordinator may be running, because the hosts
 * attached to that coordinator can't report the takeover to it. This includes the hosts that hold the
 * coordinator's backups, where a second recovery from the same backup is most likely.
 */
const announceTakeover = async (context: Context, stop: AbortSignal): Promise<void> => {
  const { takeover, holderUrls } = context.state.recovery
  if (takeover === null || isSuperseded(context.state) || context.wallTime() - takeover.at > ANNOUNCE_FOR_MS)
    return
  const urls = [...new Set([...takeover.previous, ...holderUrls])].flatMap((url) => URL.parse(url) ?? [])
  await Promise.all(
    urls.map(async (url) => {
      const signal = AbortSignal.any([stop, AbortSignal.timeout(TIMEOUT_MS)])
      const answer = await presentEpochStatement(url, epochStatementOf(context), { proxies: null, signal })
      if (answer !== null) await receiveEpochStatement(context, answer)
    }),
  )
}

export const COMPARE_EPOCHS_TASK: Task = {
  name: 'compare-epochs',
  summary: 'Tells the old coordinator about a recovery, and stops this one if another has taken over',
  everyMs: 10_000,
  atStart: true,
  run: async (context, signal) => {
    await supersedeOnNewerBackup(context)
    if (!isRehearsal(context.state)) await announceTakeover(context, signal)
  },
}

export const SHARE_HOLDERS_TASK: Task = {
  name: 'share-backup-holders',
  summary: "Sends the hosts the addresses of those that hold the coordinator's backups",
  everyMs: 10_000,
  run: shareHolderUrls,
}

export const TAKEOVER_TASKS: readonly Task[] = [COMPARE_EPOCHS_TASK, SHARE_HOLDERS_TASK]
