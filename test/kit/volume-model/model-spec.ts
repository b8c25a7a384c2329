// The cluster's spec and its grace period, as the database holds them and `backups/retention/grace-periods.ts` updates them.
import type { ClusterSpec } from '@drover/protocol'
import {
  advanceGracePeriod,
  type GracePeriod,
  type Moment,
  startGracePeriod,
} from '../../../packages/coordinator/src/core/backups/grace-period.ts'
import { claimRetentionOf } from '../../../packages/coordinator/src/core/volumes/policy.ts'
import {
  countsOf,
  isTurnedOff,
  mayDisplaceBackups,
} from '../../../packages/coordinator/src/core/volumes/spec-changes.ts'
import { buildSpec } from '../builders/spec.ts'
import type { Counts } from './events.ts'

const TEMPLATE = { namespace: 'shop', name: 'data', labels: {} } as Parameters<typeof claimRetentionOf>[2]

const specWith = (counts: Counts | null): ClusterSpec => buildSpec({ volumeBackups: counts ?? false })

export class ModelSpec {
  private spec: ClusterSpec
  private stored: GracePeriod | null = null
  private appliedAt: number | null = 0
  retention: ReturnType<typeof claimRetentionOf>

  constructor(counts: Counts) {
    this.spec = specWith(counts)
    this.retention = claimRetentionOf(this.spec, undefined, TEMPLATE)
  }

  get isOff(): boolean {
    return isTurnedOff('volumes', this.spec)
  }

  grace(moment: Moment): GracePeriod | null {
    this.stored = advanceGracePeriod(this.stored, { ...moment, appliedAt: this.appliedAt, isOff: this.isOff })
    return this.stored
  }

  /** Approves a spec, whose run stays unfinished until `finishRun`. Null turns backups off. */
  approve(counts: Counts | null, moment: Moment, storedAt: readonly number[]): void {
    const spec = specWith(counts)
    const current = this.grace(moment)
    if (mayDisplaceBackups('volumes', this.spec, spec))
      this.stored = startGracePeriod(current, {
        ...moment,
        storedAt,
        earlierCounts: countsOf('volumes', this.spec),
      })
    this.spec = spec
    this.retention = claimRetentionOf(spec, undefined, TEMPLATE)
    this.appliedAt = null
  }

  finishRun(now: number): void {
    this.appliedAt ??= now
  }
}
