import { objectListAt, stringOr } from '../api/kube-object.ts'
import { pause } from '../context.ts'
import { ExitError } from '../log.ts'
import { EtcdApiError } from './api.ts'
import { readMemberStatus } from './members.ts'
import type { EtcdServer } from './server.ts'

const KEY = Buffer.from('/bootstrap').toString('base64')

/** Like k3s's attempt to create its bootstrap key: it writes nothing, but counts against the quota. */
const CREATE_EXISTING_KEY = {
  compare: [{ key: KEY, target: 'VERSION', result: 'GREATER', version: '0' }],
  success: [{ request_put: { key: KEY, value: KEY } }],
}

/**
 * Clears this member's own NOSPACE alarm, as k3s does at startup.
 *
 * @throws ExitError if etcd still refuses writes
 */
export async function clearOwnAlarmOrExit({ api, self: { context } }: EtcdServer): Promise<void> {
  const alarms = objectListAt(await api.call('/v3/maintenance/alarm', {}), 'alarms')
  if (!alarms.some((one) => stringOr(one['alarm']) === 'NOSPACE')) return
  // k3s polls its member every five seconds, so etcd runs for a while before k3s exits.
  await pause(context, context.settings.retryMs)
  const { id } = await readMemberStatus(api)
  await api.call('/v3/maintenance/alarm', { action: 'DEACTIVATE', alarm: 'NOSPACE', memberID: id })
  await api.call('/v3/kv/txn', CREATE_EXISTING_KEY).catch((error: unknown) => {
    if (!(error instanceof EtcdApiError)) throw error
    context.log('error', `Shutdown request received: "failed to save bootstrap data: ${error.message}"`)
    throw new ExitError(0)
  })
}
