import { K3S_ETCD_TIMING, type ResolvedConfig } from '@drover/protocol'
import { FAILOVER_MANIFEST, type FailoverTiming, renderFailoverSettings } from '@drover/protocol/failover'
import type { AddonFile, ApprovedConfig } from '../desired-state/addon-file.ts'

/** Long enough for a lost SYN packet to be sent again twice. */
const MIN_SILENCE_SECONDS = 3
/** A host that is paused for 15 s, as for a live migration or a disk snapshot, keeps its pods. */
const EVICTION_DELAY_SECONDS = 20

/**
 * A silent host's Node is marked as not ready no sooner than etcd's election timeout. That timeout is derived
 * from the measured latency of the servers' links and disks.
 */
const failoverTimingOf = ({ etcd = K3S_ETCD_TIMING }: ResolvedConfig): FailoverTiming => {
  const notReadySeconds = Math.max(MIN_SILENCE_SECONDS, Math.ceil(etcd.electionMs / 1000))
  return { notReadySeconds, evictSeconds: notReadySeconds + EVICTION_DELAY_SECONDS }
}

/**
 * Renders the failover settings. k3s applies an early file as it starts, so a new cluster doesn't wait for
 * it.
 */
export const renderWorkloadFailover = ({ spec, resolved }: ApprovedConfig): readonly AddonFile[] =>
  spec.workloadFailover === true
    ? [
        {
          name: FAILOVER_MANIFEST,
          body: renderFailoverSettings(failoverTimingOf(resolved)),
          watch: { charts: [], pods: [] },
          isEarly: true,
        },
      ]
    : []
