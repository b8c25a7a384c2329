import { hostname } from 'node:os'
import process from 'node:process'
import { json } from 'node:stream/consumers'
import { errorMessageOf } from '@drover/protocol'
import {
  coordinatorAlertOf,
  failureOfError,
  watchedChannelSchema,
  watchedChannelSealContext,
} from '@drover/protocol/alerts'
import { type ClusterDamage, judgeCluster } from '@drover/protocol/health'
import {
  fromBase64Url,
  parseJsonBytesAs,
  postAlert,
  readClusterObjects,
  unsealSecret,
} from '@drover/protocol/node'
import { readK3sRole } from '../facts/readers/k3s.ts'
import { findDataFolder } from '../host/read/k3s-settings.ts'
import { asAdmin } from '../host/read/kube-objects.ts'
import { createRealHost } from '../host/real/real-host.ts'
import { readHostProxies } from '../host/real/pinned-tls.ts'
import { NOT_DUE, type WatchAlert } from '../resident/coordinator-watch.ts'
import { readNodeKeys } from '../resident/state/node-keys.ts'
import { VERSION } from './dispatch.ts'
import { AGENT_PATHS } from './paths.ts'

/** Leaves the child process enough time to post the alert. */
const READ_LIMIT_MS = 15_000

const readOwnCluster = async (): Promise<ClusterDamage> => {
  if ((await readK3sRole(createRealHost())) !== 'server') return { error: `${hostname()} isn't a server` }
  const get = asAdmin(createRealHost(undefined, await findDataFolder(createRealHost())))
  const signal = AbortSignal.timeout(READ_LIMIT_MS)
  return judgeCluster(await readClusterObjects(async (path) => (signal.aborted ? null : get(path))))
}

/** An upgrade of the coordinator leaves its Node Ready, and a reboot that breaks nothing needs no alert. */
const isUrgent = (damage: ClusterDamage | null, url: string): boolean => {
  if (damage === null || 'error' in damage) return false
  const address = new URL(url).hostname.replaceAll(/[[\]]/g, '')
  return damage.down.length > 0 && damage.nodes.some(({ addresses }) => addresses.includes(address))
}

/** Unseals the channel and posts the alert. Throws with the reason if it doesn't arrive. */
export const sendWatchAlert = async (
  { channel, isEarly, ...outage }: WatchAlert,
  sealKey: Uint8Array,
  readDamage = readOwnCluster,
): Promise<void> => {
  const damage =
    outage.type === 'over'
      ? null
      : await readDamage().catch((error: unknown) => ({ error: errorMessageOf(error) }))
  if (isEarly === true && !isUrgent(damage, outage.url)) throw new Error(NOT_DUE)
  const sealed = fromBase64Url(channel.sealed) ?? new Uint8Array()
  const opened = await unsealSecret(sealed, watchedChannelSealContext(channel.name), sealKey)
  const parsed = opened.ok ? parseJsonBytesAs(watchedChannelSchema(), opened.secret) : null
  if (parsed?.ok !== true) throw new Error("this host can't decrypt the channel's address")
  const alert = coordinatorAlertOf({ ...outage, damage, host: hostname(), at: Date.now() })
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
