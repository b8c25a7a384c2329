import { randomBytes, randomUUID } from 'node:crypto'
import { DroverError } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { deliverAlert } from '../../health/notify/deliver.ts'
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

type Deps = Pick<Context, 'db' | 'state' | 'keys' | 'settings' | 'proxies' | 'version' | 'wallTime'>

const requireChannel = async ({ db }: Deps, name: string): Promise<NotificationChannelRow> => {
  const row = (await readNotificationChannels(db)).find(({ shown }) => shown.name === name)
  if (row === undefined)
    throw new DroverError('resource.unknown', `there is no notification channel called ${name}`)
  return row
}

/** Handlers for notification channels: list, add, test and remove. */
export const notificationChannelHandlers: Handlers<'receiver'> = {
  'receiver.list': async ({ db }) => (await readNotificationChannels(db)).map(({ shown }) => shown),

  'receiver.add': async (context, { body: { name, form, to, cluster, quiet = null, timeZone } }) => {
    const receiver = {
      name,
      form,
      at: form === 'email' ? to : new URL(to).host,
      cluster: cluster === undefined ? null : requireCluster(context, cluster).name,
      quiet,
      timeZone,
      sentAt: null,
      failure: null,
    }
    const secret = `whsec_${randomBytes(32).toString('base64')}`
    await insertNotificationChannel(context.db, {
      shown: receiver,
      boxed: await encryptChannelAddress(name, { to, secret }, context.keys.kek),
    })
    return { receiver, secret }
  },

  'receiver.test': async (context, { params, principal }) => {
    const row = await deliverAlert(context, await requireChannel(context, params.name), {
      type: 'test',
      cause: randomUUID(),
      at: context.wallTime(),
      kind: 'well',
      mark: 'well',
      cluster: null,
      sentence: `This is a test alert from Drover, sent by ${principal.name}.`,
      lines: [],
      url: `${context.settings.advertise[0] ?? ''}/`,
    })
    await updateNotificationChannel(context.db, row)
    return row.shown
  },

  'receiver.remove': async (context, { params }) => {
    const { shown, boxed } = await requireChannel(context, params.name)
    await deleteNotificationChannel(context.db, shown.name)
    context.removals.addRecord(RECORD_NAMES.channel(boxed))
    return shown
  },
}
