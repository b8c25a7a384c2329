import { etcdQuotaMb, type Finding, createMessage, type Message, STALE_AFTER_MS } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import { describeQuotaChange, overfullMemberOf } from '../../core/etcd/defrag.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { defragOf } from '../../clusters/etcd/defrag-state.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isHostOnline, serverHostsOf } from '../../fleet/state/queries.ts'

/** The used fractions of etcd's quota that trigger an informational finding and a warning. */
const NOTICE_SHARE = 0.6
const URGENT_SHARE = 0.8

type EtcdSpaceUsage = { readonly usedMb: number; readonly quotaMb: number; readonly full: boolean }

const share = ({ usedMb, quotaMb }: EtcdSpaceUsage): number => usedMb / quotaMb

/**
 * Returns each server's etcd space usage. While k3s restarts with a full etcd, only the size of the database
 * is known.
 */
const spacesOf = (
  state: FleetState,
  { spec, resolved: { roles } }: ClusterRow,
  now: number,
): readonly EtcdSpaceUsage[] =>
  serverHostsOf(state, roles).flatMap((host): EtcdSpaceUsage[] => {
    if (host.facts === null) return []
    if (!isHostOnline(state, host) || now - host.facts.seenAt > STALE_AFTER_MS.host) return []
    const { etcd, etcdFull } = host.facts.value.facts
    if (etcdFull !== null)
      return [{ usedMb: etcdFull.sizeMb, ...etcd?.space, quotaMb: etcdFull.quotaMb, full: true }]
    return etcd?.space === undefined
      ? []
      : [{ ...etcd.space, quotaMb: etcd.space.quotaMb ?? etcdQuotaMb(spec) }]
  })

/** Only a defragmentation shows whether the data in use is history or live data. */
const fullMessage = (
  state: FleetState,
  cluster: ClusterRow,
  { usedMb, quotaMb: quota }: EtcdSpaceUsage,
): Message => {
  const last = defragOf(state, cluster)
  const overfull = last?.state === 'failed' ? overfullMemberOf(last) : undefined
  if (overfull?.quota !== quota)
    return createMessage('finding.etcd-full', { cluster: cluster.name, used: usedMb, quota })
  const args = { cluster: cluster.name, used: overfull.size, quota }
  const change = describeQuotaChange(cluster.spec, quota)
  return change === null
    ? createMessage('finding.etcd-data-max', args)
    : createMessage('finding.etcd-data', { ...args, change })
}

/**
 * Reports etcd running out of space, based on its fullest member. It counts the data in use, not the file
 * size, because etcd reuses free space in the file. If any member is already full, it reports that instead.
 */
export const findLowEtcdSpace = (state: FleetState, cluster: ClusterRow, now: number): readonly Finding[] => {
  const spaces = spacesOf(state, cluster, now)
  const [fullest] = spaces.toSorted((a, b) => share(b) - share(a))
  if (fullest === undefined) return []
  if (spaces.some(({ full }) => full)) return [finding('asks', fullMessage(state, cluster, fullest))]
  if (share(fullest) < NOTICE_SHARE) return []
  const args = { cluster: cluster.name, used: fullest.usedMb, quota: fullest.quotaMb }
  const message = createMessage('finding.etcd-fills', { ...args, percent: Math.floor(share(fullest) * 100) })
  return [finding(share(fullest) < URGENT_SHARE ? 'note' : 'asks', message)]
}
