import type { Time } from '@drover/protocol'
import type { Template } from '@drover/protocol/templates'
import type { Rollout } from '../rollouts/rollout.ts'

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
  /** The newest revision that has come through its rollout. */
  readonly proven: TemplateRevision | null
  /** The last rollout of `current`. */
  readonly rollout: string
  readonly approvedBy: string
  readonly approvedAt: Time
}

type RolloutProgress = Pick<Rollout, 'state'> & {
  readonly items: readonly Pick<Rollout['items'][number], 'state'>[]
}

const hasChangedACluster = ({ items }: RolloutProgress): boolean =>
  items.some(({ state }) => state === 'done')

/**
 * Whether a rollout has shown that its revision works. If only offline clusters are left, at least one
 * cluster must have applied the revision, unless there is no earlier revision to use instead.
 */
export const provesRevision = ({ proven }: TemplateRecord, rollout: RolloutProgress): boolean =>
  rollout.state === 'done' ||
  (rollout.state === 'postponed' && (proven === null || hasChangedACluster(rollout)))

/**
 * Returns the revision for a new cluster, or null if the cluster has to wait. Once the canary has passed, new
 * clusters get the revision that is being rolled out. If the rollout stops, they get the last proven revision
 * again.
 */
export const revisionForNewCluster = (
  { current, proven }: TemplateRecord,
  rollout: RolloutProgress | undefined,
): TemplateRevision | null => (rollout?.state === 'running' && hasChangedACluster(rollout) ? current : proven)
