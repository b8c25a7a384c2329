import type { Time } from '@drover/protocol'
import type { Template } from '@drover/protocol/templates'
import { hasComeThrough } from '../rollouts/control.ts'
import { goesOnByItself, type Rollout } from '../rollouts/rollout.ts'
import { hasPassedHealthy } from '../rollouts/health-gate.ts'

/** A template as it was planned, with the choices that all its clusters share. */
export type TemplateRevision = Template & {
  readonly revision: number
  /** The k3s release, and the channel that it was resolved from, if any. */
  readonly version: string
  readonly channel: string | null
  /** Omitted by releases before 0.38.0, whose revisions bring existing boxes no new defaults. */
  readonly hasDefaults?: true | undefined
  /** Omitted by releases before 0.42.0, whose revisions give a chart an untyped `false` as text. */
  readonly hasBooleans?: true | undefined
  /** The revisions of the shared secrets. */
  readonly secrets: Readonly<Record<string, number>>
}

export type TemplateRecord = {
  readonly current: TemplateRevision
  /** The newest revision that has come through its rollout with a healthy box, or had no box to try it on. */
  readonly proven: TemplateRevision | null
  /**
   * What was proven before `current`. It is kept while the rollout is open, which may yet fail or be
   * cancelled.
   */
  readonly fallback?: TemplateRevision | undefined
  /** The last rollout of `current`. */
  readonly rollout: string
  readonly approvedBy: string
  readonly approvedAt: Time
}

/** A revision's proof doesn't count once its rollout has failed, or a person has paused or cancelled it. */
export const trustedRevisionOf = (
  { proven, fallback }: TemplateRecord,
  rollout: Rollout | undefined,
): TemplateRevision | null =>
  rollout === undefined || goesOnByItself(rollout) ? proven : (fallback ?? proven)

/**
 * Returns the revision for a new cluster, or null if the cluster has to wait. Once the canary has passed, new
 * clusters get the revision that is being rolled out. If the rollout stops, or silent boxes hold it, they get
 * the last proven revision again.
 */
export const revisionForNewCluster = (
  record: TemplateRecord,
  rollout: Rollout | undefined,
): TemplateRevision | null =>
  rollout?.state === 'running' && rollout.message === null && rollout.items.some(hasPassedHealthy)
    ? record.current
    : trustedRevisionOf(record, rollout)

/** Returns the revisions that a template keeps when `next` is approved. `rollout` is its last one, if open. */
export const revisionsKeptFor = (
  next: TemplateRevision,
  record: TemplateRecord | undefined,
  rollout: Rollout | undefined,
): Pick<TemplateRecord, 'proven' | 'fallback'> => {
  if (record === undefined) return { proven: null }
  const proven =
    rollout !== undefined && hasComeThrough(rollout) ? record.current : trustedRevisionOf(record, rollout)
  const isRepeated = rollout !== undefined && next.revision === record.current.revision
  return { proven, fallback: isRepeated ? record.fallback : (proven ?? undefined) }
}
