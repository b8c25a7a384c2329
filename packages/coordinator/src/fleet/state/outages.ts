import type { Time } from '@drover/protocol'
import type { Outage } from '@drover/protocol/summary'

/** What a server last reported about the workloads of a cluster's lost hosts. */
export type OutageReading = {
  /** The suspected hosts and the states of their Nodes. A change makes the reading due. */
  readonly subject: string
  readonly since: Time
  readonly at: Time
  /** The same object while its content is unchanged. */
  readonly outage: Outage
}
