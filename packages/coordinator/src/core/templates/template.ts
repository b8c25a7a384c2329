import type { Time } from '@drover/protocol'
import type { Template } from '@drover/protocol/templates'
import type { Rollout } from '../rollouts/rollout.ts'
import { hasPassedHealthy } from '../rollouts/health-gate.ts'

/** A template as it was planned, with the choices that all its clusters share. */
export type TemplateRevision = Template & {
  readonly revision: number
  /** The k3s release, and the channel that it was resolved from, if any. */
  readonly version: string
  readonly channel: string | null
  /** The revisions of the shared secrets. */
  readonly secrets: Readonly<Record<string, number>>
}

export type TemplateRecord = {
  readonly current: TemplateRevision
  /** The newest revision that has come through its rollout with a healthy box, or had no box to try it on. */
  readonly proven: TemplateRevision | null
  /** The last rollout of `current`. */
  readonly rollout: string
  readonly approvedBy: string
  readonly approvedAt: Time
}

/**
 * Returns the revision for a new cluster, or null if the cluster has to wait. Once the canary has passed, new
 * clusters get the revision that is being rolled out. If the rollout stops, or silent boxes hold it, they get
 * the last proven revision again.
 */
export const revisionForNewCluster = (
  { current, proven }: TemplateRecord,
  rollout: Rollout | undefined,
): TemplateRevision | null =>
  rollout?.state === 'running' && rollout.message === null && rollout.items.some(hasPassedHealthy)
    ? current
    : proven
