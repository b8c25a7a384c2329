import type { Context } from '../../fleet/context.ts'
import { isSuperseded } from '../../fleet/state/recovery.ts'
import type { Task } from '../../fleet/task.ts'
import { readNotificationChannels, updateNotificationChannel } from '../../store/notification-channels.ts'
import { deliverAlert, testAlertOf } from './deliver.ts'
import { SEND_ALERTS_TASK } from './send-alerts.ts'

/** Longer than a pass of the alert task takes if every delivery times out. */
const MAX_ALERT_PASS_AGE_MS = 120_000

const areAlertsWorking = ({ state, now, startedAt }: Context): boolean => {
  const status = state.tasks.get(SEND_ALERTS_TASK.name)
  const isRecent = now() - (status?.lastRun?.at ?? startedAt) < MAX_ALERT_PASS_AGE_MS
  return isRecent && (status?.failures.size ?? 0) === 0 && !isSuperseded(state)
}

/** A ping means only that this coordinator is able to send alerts, so a cluster's faults don't suppress pings. */
export const SEND_HEARTBEATS_TASK: Task = {
  name: 'send-heartbeats',
  summary: 'Pings the heartbeat URLs while alerts work',
  // Under Uptime Kuma's default interval of 60 s, and healthchecks.io's limit of five pings a minute.
  everyMs: 45_000,
  atStart: true,
  run: async (context) => {
    if (!areAlertsWorking(context)) return
    const channels = (await readNotificationChannels(context.db)).filter(
      ({ shown }) => shown.form === 'heartbeat',
    )
    await Promise.all(
      channels.map(async (before) => {
        const row = await deliverAlert(context, before, testAlertOf(context, 'Drover'))
        await updateNotificationChannel(context.db, row)
        const { name, failure } = row.shown
        if (failure !== null && failure !== before.shown.failure)
          context.log.warn({}, `the heartbeat ${name} didn't arrive: ${failure}`)
      }),
    )
  },
}
