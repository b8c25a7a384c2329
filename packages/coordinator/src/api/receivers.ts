import { randomBytes, randomUUID } from 'node:crypto'
import { DroverError } from '@drover/protocol'
import type { Context } from '../context.ts'
import { deliver } from '../notify/deliver.ts'
import {
  boxAddress,
  deleteReceiver,
  insertReceiver,
  readReceivers,
  type ReceiverRow,
  updateReceiver,
} from '../store/receivers.ts'
import { foundCluster } from './found.ts'
import type { Handlers } from './types.ts'

const found = async ({ db }: Context, name: string): Promise<ReceiverRow> => {
  const row = (await readReceivers(db)).find(({ shown }) => shown.name === name)
  if (row === undefined) throw new DroverError('resource.unknown', `there is no receiver called ${name}`)
  return row
}

/** Handlers for notification channels: list, add, test and remove. */
export const receivers: Handlers<'receiver'> = {
  'receiver.list': async ({ db }) => (await readReceivers(db)).map(({ shown }) => shown),

  'receiver.add': async (context, { body: { name, form, to, cluster, quiet = null, timeZone } }) => {
    const receiver = {
      name,
      form,
      at: form === 'email' ? to : new URL(to).host,
      cluster: cluster === undefined ? null : foundCluster(context, cluster).name,
      quiet,
      timeZone,
      sentAt: null,
      failure: null,
    }
    const secret = `whsec_${randomBytes(32).toString('base64')}`
    await insertReceiver(context.db, {
      shown: receiver,
      boxed: await boxAddress(name, { to, secret }, context.keys.kek),
    })
    return { receiver, secret }
  },

  'receiver.test': async (context, { params, principal }) => {
    const row = await deliver(context, await found(context, params.name), {
      type: 'test',
      cause: randomUUID(),
      at: context.wallTime(),
      kind: 'well',
      mark: 'well',
      cluster: null,
      sentence: `This is a test by ${principal.name}: word from Drover arrives here.`,
      lines: [],
      url: `${context.settings.advertise[0] ?? ''}/`,
    })
    await updateReceiver(context.db, row)
    return row.shown
  },

  'receiver.remove': async (context, { params }) => {
    const { shown } = await found(context, params.name)
    await deleteReceiver(context.db, shown.name)
    return shown
  },
}
