import { ETCD_PORTS } from '@drover/protocol'
import { absolutePath } from '../../host/path.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { type CheckResult, failed, type HostContext, PASSED } from '../check.ts'

/** etcd asks for 10 ms. From this average on, writes and heartbeats queue up. */
const MAX_MEAN_FSYNC_MS = 100
const MAX_OWN_FSYNC_MS = 2_000
const WINDOW_MS = 25_000
const RECALL_MS = 120_000
/** Unpacking an image keeps an SD card busy for a while. */
const GRACE_MS = 40_000
/** At this average, k3s may exit within that grace period, and take its figures with it. */
const STALLED = { meanMs: 1_000, graceMs: 10_000 }

type FsyncTotals = { readonly at: number; readonly seconds: number; readonly count: number }

const readFsyncTotals = async ({ probes }: HostContext, at: number): Promise<FsyncTotals | null> => {
  const url = `http://127.0.0.1:${String(ETCD_PORTS.metrics)}/metrics`
  const response = await probes.request({ url, timeoutMs: 5_000 })
  const [, seconds, count] =
    /^etcd_disk_wal_fsync_duration_seconds_sum (\S+)\n\S+_count (\S+)\n/m.exec(response?.body ?? '') ?? []
  return count === undefined ? null : { at, seconds: Number(seconds), count: Number(count) }
}

/**
 * Checks the disk of a server's datastore. Each etcd member times its own writes, so a slow follower isn't
 * blamed on the leader. Where there are no such figures, the check syncs the datastore's file itself.
 */
export const createDiskSpeedCheck = (
  monotonic: () => number,
): ((context: HostContext) => Promise<CheckResult>) => {
  let samples: readonly FsyncTotals[] = []
  const readMeanMs = async (context: HostContext): Promise<number | null> => {
    const now = await readFsyncTotals(context, monotonic())
    if (now === null) return null
    // The totals start again with k3s.
    const earlier = samples.filter(({ count }) => count <= now.count)
    const start = Math.max(
      0,
      earlier.findLastIndex(({ at }) => now.at - at >= WINDOW_MS),
    )
    const first = earlier[start] ?? { seconds: 0, count: 0 }
    samples = [...earlier.slice(start), now]
    return now.count === first.count
      ? null
      : (1000 * (now.seconds - first.seconds)) / (now.count - first.count)
  }
  let last = { meanMs: 0, at: -Infinity }
  /** A slow disk soon makes k3s exit, so its last figure counts while k3s starts again. */
  const recallMeanMs = async (context: HostContext): Promise<number | null> => {
    const meanMs = await readMeanMs(context)
    if (meanMs !== null) last = { meanMs, at: monotonic() }
    return (
      meanMs ?? (last.meanMs >= MAX_MEAN_FSYNC_MS && monotonic() - last.at < RECALL_MS ? last.meanMs : null)
    )
  }
  const describeSlowness = async (context: HostContext): Promise<string | null> => {
    const isEtcd = await context.host.files.has(DATASTORE_PATHS.member)
    const meanMs = isEtcd ? await recallMeanMs(context) : null
    if (meanMs !== null)
      return meanMs < MAX_MEAN_FSYNC_MS
        ? null
        : `etcd's fsync takes ${meanMs.toFixed(0)} ms on average, and should take under 10 ms`
    const file = isEtcd ? absolutePath(`${DATASTORE_PATHS.member}/snap/db`) : DATASTORE_PATHS.sqliteWal
    return (await context.probes.syncsWithin(file, MAX_OWN_FSYNC_MS))
      ? null
      : 'an fsync of its datastore takes over 2 s'
  }
  return async (context) => {
    const evidence = context.role === 'server' ? await describeSlowness(context) : null
    const graceMs = last.meanMs >= STALLED.meanMs ? STALLED.graceMs : GRACE_MS
    return evidence === null ? PASSED : failed('DiskSlow', { evidence, graceMs })
  }
}
