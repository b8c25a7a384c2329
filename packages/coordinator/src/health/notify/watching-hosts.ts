// A dead coordinator can't send alerts, so two hosts hold some of the notification channels. These hosts send
// an alert when the coordinator stops renewing the channels.
import { type HostId, MAX_WATCHED_CHANNELS, type ToAgentBody, isBelowFloor } from '@drover/protocol'
import { COORDINATOR_ALERT_AFTER_MS, watchedChannelSealContext } from '@drover/protocol/alerts'
import { DEFAULT_REBOOT_TIMEOUT_MINUTES } from '@drover/protocol/maintenance'
import { encodeJsonBytes, sealSecret, toBase64Url } from '@drover/protocol/node'
import { findLocalHosts } from '../../backups/host-copies/update-placement.ts'
import type { Context } from '../../fleet/context.ts'
import type { HubSession } from '../../fleet/hub/index.ts'
import { isAbsenceExpected } from '../../hosts/sessions/expected-absence.ts'
import { clusterOfHost, isCloned } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { Task } from '../../fleet/task.ts'
import type { HostRow } from '../../store/hosts.ts'
import {
  decryptChannelAddress,
  type NotificationChannelRow,
  readNotificationChannels,
} from '../../store/notification-channels.ts'
import { readMachineIdHash } from '../../system/machine-id.ts'

type Deps = Pick<Context, 'db' | 'state' | 'hub' | 'location' | 'now' | 'startedAt' | 'keys' | 'settings'>
type SealedChannels = ToAgentBody<'coordinator.watch'>['channels']

export const WATCH_TASK = 'renew-coordinator-watch'

const WATCHING_HOSTS = 2
/** A host stays chosen while it reboots or reconnects, so that no further host gets the channels' secrets. */
const REPLACE_AFTER_MS = 300_000

const localHostsOf = async (context: Deps): Promise<ReadonlySet<HostId>> =>
  findLocalHosts(context, await readMachineIdHash())

/** Prefers servers, which are the most likely to stay up, and then the hosts that were enrolled first. */
const chooseHosts = ({ state, now, startedAt }: Deps, local: ReadonlySet<HostId>): readonly HostRow[] => {
  const isAvailable = ({ id }: HostRow): boolean => {
    const { online = false, onlineAt = startedAt } = state.live.get(id) ?? {}
    return online || now() - onlineAt < REPLACE_AFTER_MS
  }
  const isServer = ({ id }: HostRow): boolean => clusterOfHost(state, id)?.resolved.roles[id] === 'server'
  const candidates = [...state.hosts.values()]
    .filter((host) => host.state === 'active' && !isBelowFloor(host))
    .filter((host) => !local.has(host.id) && !isCloned(host) && isAvailable(host))
    .toSorted((a, b) => a.enrolledAt - b.enrolledAt || a.name.localeCompare(b.name))
  return [...new Set([...candidates.filter(isServer), ...candidates])].slice(0, WATCHING_HOSTS)
}

/** Returns the names of the hosts that would alert if the coordinator stopped now. */
export const watchingHostNames = async (context: Deps): Promise<string[]> =>
  chooseHosts(context, await localHostsOf(context))
    .map(({ name }) => name)
    .toSorted()

const rebootLimitMs = (state: FleetState, host: HostId): number => {
  const limits = [...state.requests.values()].flatMap(({ cluster, params }) =>
    'timeoutMinutes' in params && cluster === clusterOfHost(state, host)?.name ? params.timeoutMinutes : [],
  )
  return Math.max(DEFAULT_REBOOT_TIMEOUT_MINUTES, ...limits) * 60_000
}

const sealChannels = (
  { keys }: Deps,
  channels: readonly NotificationChannelRow[],
  { sealKey }: HostRow,
): Promise<SealedChannels> =>
  Promise.all(
    channels.map(async (row) => {
      const { name, form: format } = row.shown
      const channel = encodeJsonBytes({ format, ...(await decryptChannelAddress(row, keys.kek)) })
      return {
        name,
        sealed: toBase64Url(await sealSecret(channel, watchedChannelSealContext(name), sealKey)),
      }
    }),
  )

/** Returns the channels that hosts should hold now, those hosts, and how long they wait before they alert. */
const planWatch = async (context: Deps) => {
  const { db, state, now } = context
  const all = await readNotificationChannels(db)
  const wanted = all.filter(({ shown }) => shown.fromHosts === true).slice(0, MAX_WATCHED_CHANNELS)
  if (wanted.length === 0) return { wanted, hosts: [], afterMs: COORDINATOR_ALERT_AFTER_MS }
  const local = await localHostsOf(context)
  const rebooting = [...local].find((id) => isAbsenceExpected(state, id, now()))
  const afterMs = rebooting === undefined ? COORDINATOR_ALERT_AFTER_MS : rebootLimitMs(state, rebooting)
  return { wanted, hosts: chooseHosts(context, local), afterMs }
}

export const createWatchTask = (): Task => {
  /**
   * The encrypted channels last sent to each session. Encrypting them again would make the host rewrite a
   * file at every renewal.
   */
  const sent = new Map<HubSession, { readonly version: string; readonly channels: SealedChannels }>()
  const renew = async (context: Deps): Promise<void> => {
    const { wanted, hosts, afterMs } = await planWatch(context)
    const { hub, settings } = context
    // A failed send can be ignored. After reconnecting, the host either forgets its channels or gets them
    // again.
    const send = (session: HubSession, channels: SealedChannels): void =>
      void session
        .send('coordinator.watch', { url: settings.advertise[0] ?? '', afterMs, channels })
        .catch(() => undefined)
    for (const session of sent.keys())
      if (!hosts.some(({ id }) => hub().session(id) === session)) {
        sent.delete(session)
        send(session, [])
      }
    const version = wanted.map(({ boxed }) => boxed.toString('base64')).join()
    for (const host of hosts) {
      const session = hub().session(host.id)
      if (session?.state !== 'active') continue
      const before = sent.get(session)
      const channels =
        before?.version === version ? before.channels : await sealChannels(context, wanted, host)
      sent.set(session, { version, channels })
      send(session, channels)
    }
  }
  return {
    name: WATCH_TASK,
    summary: 'Tells the hosts that alert for the coordinator that it is alive',
    everyMs: 15_000,
    // A planned reboot of this machine starts between two runs of this task, and the hosts must learn to wait
    // longer.
    atStop: true,
    run: renew,
  }
}
