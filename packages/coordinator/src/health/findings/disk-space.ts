import {
  createMessage,
  DAY_MS,
  type Finding,
  formatMessage,
  type HostTraits,
  K3S_LAYOUT,
  type Message,
  type MessageCode,
  type Time,
} from '@drover/protocol'
import { formatUtcDate } from '@drover/protocol/summary'
import { finding } from '../../core/planner/finding.ts'
import { evictionBytesOf } from '@drover/protocol/systems'
import { evictionThresholdOfMember } from '../../fleet/state/eviction-threshold.ts'
import { MIB } from '../../system/free-space.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { FreeSpaceSample } from '../../store/setting-values.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { freeSpaceSamplesOf } from '../free-space-samples.ts'

/** Obsolete data on a disk: its description, its size in MB, and the command that deletes it. */
type ReclaimableData = { readonly what: string; readonly size: number; readonly command: string }

const reclaimable = (code: MessageCode, size: number, names: readonly string[]): ReclaimableData => ({
  what: formatMessage(createMessage(code)),
  size,
  // Only root can list k3s's folders, so the globs must be expanded by a root shell.
  command: `sudo sh -c 'rm -rf ${names.map((name) => `${K3S_LAYOUT.data}/${name}`).join(' ')}'`,
})

/**
 * Returns the largest kind of obsolete k3s data on a disk, to suggest deleting it. Returns null if the host
 * hasn't reported. Also returns null if container images take more space; they aren't suggested, because only
 * some of them can be removed.
 */
export const largestReclaimableData = (old: HostTraits['oldData']): ReclaimableData | null => {
  if (old === undefined) return null
  const releases = old.releases.folders.map((name) => `data/${name.slice(0, 12)}*`)
  const [largest] = [
    reclaimable('old.releases', old.releases.mb, releases),
    reclaimable('old.etcd', old.etcdMb, ['server/db/etcd-old-*']),
    reclaimable('old.certificates', old.certificatesMb, ['server/tls-*', 'agent/tls-*']),
  ].toSorted((a, b) => b.size - a.size)
  return largest === undefined || largest.size <= old.imagesMb ? null : largest
}

const NOTICE_MS = 30 * DAY_MS
const URGENT_MS = 7 * DAY_MS
/** Fewer daily samples than this can't show a trend. */
const MIN_SAMPLES = 4

const medianOf = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0

/**
 * Predicts when a disk will have only `minFreeMb` left, from its median daily change, so that a single large
 * image doesn't count as a trend. Returns null if it isn't filling up or there are too few samples.
 */
export const predictDiskFullAt = (samples: readonly FreeSpaceSample[], minFreeMb: number): Time | null => {
  const last = samples.at(-1)
  if (last === undefined || samples.length < MIN_SAMPLES) return null
  const perMs = samples.slice(1).map(([at, free], index) => {
    const [before, was] = samples[index] ?? [at, free]
    return (free - was) / Math.max(1, at - before)
  })
  const change = medianOf(perMs)
  return change >= 0 ? null : Math.round(last[0] + (last[1] - minFreeMb) / -change)
}

const predictEvictionAt = (
  samples: readonly FreeSpaceSample[],
  host: HostRow,
  cluster: ClusterRow,
): Time | null => {
  if (predictDiskFullAt(samples, 0) === null) return null
  const sizeMb = samples.at(-1)?.[2] ?? 0
  const threshold = evictionBytesOf(evictionThresholdOfMember(cluster, host), sizeMb * MIB)
  return predictDiskFullAt(samples, threshold / MIB)
}

/**
 * Reports each host of a cluster whose kubelet will evict pods for lack of disk space within 30 days of `now`
 * (ms).
 */
export const findFillingDisks = (state: FleetState, cluster: ClusterRow, now: Time): readonly Finding[] =>
  freeSpaceSamplesOf(state).size === 0
    ? []
    : memberHostsOf(state, cluster.resolved.roles).flatMap((host) => {
        const { id, name, inventory } = host
        const at = predictEvictionAt(freeSpaceSamplesOf(state).get(id) ?? [], host, cluster)
        const { data } = inventory.sections.state ?? {}
        if (at === null || at > now + NOTICE_MS || data === undefined) return []
        const args = {
          host: name,
          path: data.path,
          free: data.freeMb,
          date: formatUtcDate(Math.max(at, now)),
        }
        const old = largestReclaimableData(inventory.sections.state?.traits?.oldData)
        const message =
          old === null
            ? createMessage('finding.disk-fills', args)
            : createMessage('finding.disk-fills-old', { ...args, ...old })
        return [finding(at < now + URGENT_MS ? 'asks' : 'note', message, [id])]
      })

type RunFolder = NonNullable<HostTraits['run']>

/** The free fractions of `/run` below which an informational finding and a warning are reported. */
const NOTICE_SHARE = 0.2
const URGENT_SHARE = 0.1

/** Returns the free share of space or inodes, whichever is lower. A file system may have no inode limit. */
const freeShareOf = ({ mb, freeMb, files, freeFiles }: RunFolder): number =>
  Math.min(freeMb / Math.max(1, mb), files === 0 ? 1 : freeFiles / files)

const messageOf = (host: string, { mb, freeMb, freeFiles, log }: RunFolder): Message => {
  const args = { host, free: freeMb, files: freeFiles }
  if (log === undefined || log.mb < mb * NOTICE_SHARE) return createMessage('finding.run-fills', args)
  const [namespace = '', pod = ''] = log.pod.split('/')
  return createMessage('finding.run-log', { host, free: freeMb, size: log.mb, namespace, pod })
}

/** Reports each host of a cluster whose `/run` is nearly full, because no container can start once it is. */
export const findLowRunTmpfsSpace = (
  state: FleetState,
  { resolved: { roles } }: ClusterRow,
): readonly Finding[] =>
  memberHostsOf(state, roles).flatMap(({ id, name, inventory }) => {
    const run = inventory.sections.state?.traits?.run
    const left = run === undefined ? 1 : freeShareOf(run)
    return run === undefined || left >= NOTICE_SHARE
      ? []
      : [finding(left < URGENT_SHARE ? 'asks' : 'note', messageOf(name, run), [id])]
  })
