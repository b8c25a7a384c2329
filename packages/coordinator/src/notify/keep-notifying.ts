import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { type Live, nextStep, opensNext, type Receiver, wallClockOf } from '@drover/protocol'
import { answers, SILENT_AFTER, utcClock } from '@drover/protocol/say'
import type { Context } from '../context.ts'
import type { Message } from '../core/notify/forms.ts'
import { afterTry, isCause, isDue, type Notice, updateNotices } from '../core/notify/notices.ts'
import { feedOf } from '../live/feed.ts'
import { readReceivers, type ReceiverRow, updateReceiver } from '../store/receivers.ts'
import { deliver } from './deliver.ts'

/**
 * The maximum number of alerts per channel and pass, because chat services accept about one message per
 * second.
 */
const AT_ONCE = 5

const isQuiet = ({ quiet, timeZone }: Receiver, now: number): boolean => {
  const clock = quiet === null ? null : wallClockOf(timeZone)
  return quiet !== null && clock !== null && opensNext(quiet, clock, now) === null
}

const messageOf = ({ settings, wallTime }: Context, { id, isTold, cause }: Notice): Message => {
  const { kind, mark, cluster, sentence, lines, to } = cause
  const url = `${settings.advertise[0] ?? ''}${to?.path ?? '/'}`
  return {
    type: isTold ? 'over' : 'begun',
    cause: id,
    at: wallTime(),
    kind,
    mark,
    cluster,
    sentence,
    lines,
    url,
  }
}

/**
 * Sends a channel's due alerts. An alert is marked as sent only after delivery, so a crash can duplicate it
 * (with the same ID) but never lose it.
 */
const serve = async (context: Context, stored: ReceiverRow, live: Live): Promise<void> => {
  const [now, { cluster }] = [context.now(), stored.shown]
  const all = answers(
    live,
    { cluster: cluster ?? undefined, clock: utcClock(now), remedy: nextStep, newsMs: Infinity },
    now,
  )
  let row = {
    ...stored,
    notices: updateNotices(stored.notices, all.filter(isCause), { now, newId: randomUUID }),
  }
  if (!isDeepStrictEqual(row.notices, stored.notices)) await updateReceiver(context.db, row, row.notices)
  if (row.notices.length === 0) return
  const quiet = isQuiet(row.shown, context.wallTime())
  for (const notice of row.notices.filter((one) => isDue(one, now, quiet)).slice(0, AT_ONCE)) {
    const { shown } = await deliver(context, row, messageOf(context, notice))
    const notices = row.notices.flatMap((one) =>
      one === notice ? afterTry(one, shown.failure === null, now) : [one],
    )
    row = { ...row, shown, notices }
    await updateReceiver(context.db, row, notices)
    if (shown.failure !== null)
      return context.log.warn({}, `a message to ${shown.name} didn't arrive: ${shown.failure}`)
  }
}

/**
 * Sends the due alerts to every notification channel. Does nothing just after startup, when no host counts as
 * unreachable yet and open alerts would wrongly be resolved.
 */
export const notify = async (context: Context): Promise<void> => {
  const receivers = context.now() - context.startedAt < SILENT_AFTER ? [] : await readReceivers(context.db)
  if (receivers.length === 0) return
  const live = await feedOf(context).picture()
  await Promise.all(receivers.map((row) => serve(context, row, live)))
}
