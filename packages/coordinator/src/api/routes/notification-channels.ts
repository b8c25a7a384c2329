import { randomBytes } from 'node:crypto'
import { DroverError, MAX_WATCHED_CHANNELS, type NotificationChannelResponse } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { deliverAlert, testAlertOf } from '../../health/notify/deliver.ts'
import { WATCH_TASK, watchingHostNames } from '../../health/notify/watching-hosts.ts'
import {
  encryptChannelAddress,
  deleteNotificationChannel,
  insertNotificationChannel,
  readNotificationChannels,
  type NotificationChannelRow,
  updateNotificationChannel,
} from '../../store/notification-channels.ts'
import { requireCluster } from './helpers/lookups.ts'
import type { Handlers } from '../types.ts'
import { RECORD_NAMES } from '../../fleet/revocations.ts'

type Deps = Pick<Context, 'db'>

const requireChannel = async ({ db }: Deps, name: string): Promise<NotificationChannelRow> => {
  const row = (await readNotificationChannels(db)).find(({ shown }) => shown.name === name)
  if (row === undefined)
    throw new DroverError('resource.unknown', `there is no notification channel called ${name}`)
  return row
}

const viewOf = async (
  context: Context,
  shown: NotificationChannelResponse,
): Promise<NotificationChannelResponse> =>
  shown.fromHosts === true ? { ...shown, hosts: await watchingHostNames(context) } : shown

const checkRoomOnHosts = async ({ db }: Deps): Promise<void> => {
  const others = (await readNotificationChannels(db)).filter(({ shown }) => shown.fromHosts === true)
  if (others.length >= MAX_WATCHED_CHANNELS)
    throw new DroverError(
      'resource.conflict',
      `hosts alert at most ${String(MAX_WATCHED_CHANNELS)} channels: leave out --from-hosts, or run drover notify remove ${others[0]?.shown.name ?? ''}`,
    )
}

/** Handlers for notification channels: list, add, test and remove. */
export const notificationChannelHandlers: Handlers<'receiver'> = {
  'receiver.list': async (context) =>
    Promise.all((await readNotificationChannels(context.db)).map(({ shown }) => viewOf(context, shown))),

  'receiver.add': async (
    context,
    { body: { name, form, to, cluster, quiet = null, timeZone, fromHosts } },
  ) => {
    if (fromHosts === true) await checkRoomOnHosts(context)
    const receiver = {
      name,
      form,
      at: form === 'email' ? to : new URL(to).host,
      cluster: cluster === undefined ? null : requireCluster(context, cluster).name,
      quiet,
      timeZone,
      sentAt: null,
      failure: null,
      ...(fromHosts === true && { fromHosts }),
    }
    const secret = `whsec_${randomBytes(32).toString('base64')}`
    await insertNotificationChannel(context.db, {
      shown: receiver,
      boxed: await encryptChannelAddress(name, { to, secret }, context.keys.kek),
    })
    wakeTask(context.state, WATCH_TASK)
    return { receiver: await viewOf(context, receiver), secret }
  },

  'receiver.test': async (context, { params, principal }) => {
    const row = await deliverAlert(
      context,
      await requireChannel(context, params.name),
      testAlertOf(context, principal.name),
    )
    await updateNotificationChannel(context.db, row)
    return row.shown
  },

  'receiver.remove': async (context, { params }) => {
    const { shown, boxed } = await requireChannel(context, params.name)
    await deleteNotificationChannel(context.db, shown.name)
    context.removals.addRecord(RECORD_NAMES.channel(boxed))
    wakeTask(context.state, WATCH_TASK)
    return shown
  },
}
