import { type EtcdFact, etcdQuotaMb, type Finding, createMessage } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { etcdReportsOf } from '../state/etcd-reports.ts'
import type { FleetState } from '../state/fleet-state.ts'

/** The used fractions of etcd's quota that trigger an informational finding and a warning. */
const [NOTICE_SHARE, URGENT_SHARE] = [0.6, 0.8]

type Space = NonNullable<EtcdFact['space']> & { readonly quotaMb: number }

const share = ({ usedMb, quotaMb }: Space): number => usedMb / quotaMb

/**
 * Reports etcd running out of space, based on its fullest member. It counts the data in use, not the file
 * size, because etcd reuses free space in the file. If any member is already full, it reports that instead.
 */
export const findLowEtcdSpace = (state: FleetState, cluster: ClusterRow, now: number): readonly Finding[] => {
  const spaces = etcdReportsOf(state, cluster, now).flatMap(({ etcd: { space }, isFresh }): Space[] =>
    isFresh && space !== undefined ? [{ ...space, quotaMb: space.quotaMb ?? etcdQuotaMb(cluster.spec) }] : [],
  )
  const [fullest] = spaces.toSorted((a, b) => share(b) - share(a))
  if (fullest === undefined) return []
  const args = { cluster: cluster.name, used: fullest.usedMb, quota: fullest.quotaMb }
  if (spaces.some(({ full }) => full))
    return [{ level: 'asks', said: createMessage('finding.etcd-full', args), on: [] }]
  if (share(fullest) < NOTICE_SHARE) return []
  const message = createMessage('finding.etcd-fills', { ...args, percent: Math.floor(share(fullest) * 100) })
  return [{ level: share(fullest) < URGENT_SHARE ? 'note' : 'asks', said: message, on: [] }]
}
