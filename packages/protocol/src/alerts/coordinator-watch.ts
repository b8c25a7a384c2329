import * as z from 'zod'
import { formatDuration } from '../messages/format-text.ts'
import type { SealContext } from '../wire/signed-bytes.ts'
import type { AlertPayload } from './alert-formats.ts'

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
}

/**
 * Builds the alert that a host sends when it can't reach the coordinator. The host can't tell a coordinator
 * outage from a network partition.
 */
export const coordinatorAlertOf = ({ host, afterMs, ...alert }: Outage): AlertPayload => ({
  ...alert,
  kind: 'finding',
  mark: 'lost',
  cluster: null,
  sentence: `${host} can't reach the Drover coordinator at ${alert.url}.`,
  lines: [
    `Its machine, or the network to it, has been down for ${formatDuration(afterMs)}. Clusters don't need it to run, but changes, backups and other alerts have stopped.`,
    'On your own machine, `drover status` checks the servers. If the coordinator is lost, run `drover coordinator restore`.',
  ],
})
