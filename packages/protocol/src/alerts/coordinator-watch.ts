import * as z from 'zod'
import { type ClusterDamage, describeClusterDamage } from '../health/cluster-damage.ts'
import { formatDuration } from '../messages/format-text.ts'
import type { SealContext } from '../wire/signed-bytes.ts'
import type { AlertPayload } from './alert-formats.ts'

/** Longer than an upgrade of the coordinator, or an ordinary reboot. A planned reboot gets more. */
export const COORDINATOR_ALERT_AFTER_MS = 180_000

export const STOPPED_WITHOUT_COORDINATOR =
  'Changes, other alerts, volume backups and the backups of snapshots have stopped. Running servers still take their scheduled snapshots, which stay on their own disks.'

/** A notification channel as it is sealed to a host that watches the coordinator. */
export const watchedChannelSchema = () =>
  z.object({ format: z.enum(['webhook', 'slack', 'discord', 'ntfy']), to: z.string(), secret: z.string() })

export const watchedChannelSealContext = (channel: string): SealContext => ({
  purpose: `channel/${channel}`,
  clusterId: '',
  nodeId: '',
  orderId: '',
  notAfter: 0,
  sealSerial: 0,
})

type Outage = Pick<AlertPayload, 'type' | 'cause' | 'at' | 'url'> & {
  readonly host: string
  readonly afterMs: number
  /** What the host sees of its cluster. A resolution has none. */
  readonly damage: ClusterDamage | null
}

/**
 * Builds the alert that a host sends when it can't reach the coordinator. The host can't tell a coordinator
 * outage from a network partition.
 */
export const coordinatorAlertOf = ({ host, afterMs, damage, ...alert }: Outage): AlertPayload => ({
  ...alert,
  kind: 'finding',
  mark: 'lost',
  cluster: null,
  sentence: `${host} can't reach the Drover coordinator at ${alert.url}.`,
  lines: [
    ...(damage === null ? [] : describeClusterDamage(damage, 6)),
    `The coordinator's machine, or the network to it, has been down for ${formatDuration(afterMs)} or more. ${STOPPED_WITHOUT_COORDINATOR}`,
    'On your own machine, `drover status` shows the current state. If the coordinator is lost, run `drover coordinator restore`.',
  ],
})
