import { hostname } from 'node:os'
import process from 'node:process'
import { json } from 'node:stream/consumers'
import {
  coordinatorAlertOf,
  failureOfError,
  watchedChannelSchema,
  watchedChannelSealContext,
} from '@drover/protocol/alerts'
import { fromBase64Url, parseJsonBytesAs, postAlert, unsealSecret } from '@drover/protocol/node'
import { readHostProxies } from '../host/real/pinned-tls.ts'
import type { WatchAlert } from '../resident/coordinator-watch.ts'
import { readNodeKeys } from '../resident/state/node-keys.ts'
import { VERSION } from './dispatch.ts'
import { AGENT_PATHS } from './paths.ts'

/** Unseals the channel and posts the alert. Throws with the reason if it doesn't arrive. */
export const sendWatchAlert = async (
  { channel, ...outage }: WatchAlert,
  sealKey: Uint8Array,
): Promise<void> => {
  const sealed = fromBase64Url(channel.sealed) ?? new Uint8Array()
  const opened = await unsealSecret(sealed, watchedChannelSealContext(channel.name), sealKey)
  const parsed = opened.ok ? parseJsonBytesAs(watchedChannelSchema(), opened.secret) : null
  if (parsed?.ok !== true) throw new Error("this host can't decrypt the channel's address")
  const alert = coordinatorAlertOf({ ...outage, host: hostname(), at: Date.now() })
  const failure = await postAlert(parsed.value, alert, {
    proxies: readHostProxies(),
    version: VERSION,
  }).catch(failureOfError)
  if (failure !== null) throw new Error(failure.text)
}

/** The `send-alert` command. It reads the resident process's request from standard input. */
export const runSendAlertCommand = async (): Promise<number> => {
  const alert = (await json(process.stdin)) as WatchAlert
  await sendWatchAlert(alert, readNodeKeys(`${AGENT_PATHS.state}/keys`).seal.secret)
  return 0
}
