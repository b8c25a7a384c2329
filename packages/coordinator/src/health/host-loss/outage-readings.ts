import type { Time } from '@drover/protocol'
import type { Outage } from '@drover/protocol/summary'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

/** What a server last reported about the workloads of a cluster's lost hosts. */
type OutageReading = {
  /** The suspected hosts and the states of their Nodes. When this changes, a new reading is due. */
  readonly subject: string
  readonly since: Time
  readonly at: Time
  /** The same object while its content is unchanged. */
  readonly outage: Outage
}

/** By cluster, for those that have lost a host. */
export const outageReadingsOf = defineFeatureState(() => new Map<string, OutageReading>())
