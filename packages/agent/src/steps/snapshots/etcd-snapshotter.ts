import { DroverError, type EtcdFact, isVotingByOwnReport } from '@drover/protocol'
import type { EtcdCount } from '../../core/parse/etcd/count.ts'
import { type EtcdMemberObservation, gradeEtcdSnapshot } from '../../core/snapshots/grade-etcd.ts'
import { readEtcdMemberFact } from '../../facts/readers/etcd.ts'
import { MIB } from '../../core/disk-space.ts'
import { throttleProgress } from '../shared/throttle-progress.ts'
import type { HostReader } from '../../host/host.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import type { SnapshotDetails, Snapshotter } from './snapshotter.ts'
import { ETCD_DATABASE } from '../../host/read/etcd-quota.ts'

const toMemberStatus = (fact: EtcdFact | null): EtcdMemberObservation =>
  fact === null
    ? null
    : { votes: fact.member === 'voter', leader: fact.leader, healthy: isVotingByOwnReport(fact) }

const unavailableReason = async (host: HostReader): Promise<string | null> => {
  if (!(await host.files.has(DATASTORE_PATHS.member))) return 'this host has no etcd member'
  const fact = await readEtcdMemberFact(host)
  if (fact === null) return "its etcd member isn't responding"
  return fact.member === 'learner'
    ? "its etcd member is a learner, and a learner can't take a snapshot"
    : null
}

/**
 * The etcd member's state before the snapshot starts. `agreed` is true if the leader confirmed the object
 * count; otherwise the count is the member's own.
 */
type StateBeforeCopy = { readonly fact: EtcdFact; readonly agreed: boolean; readonly count: EtcdCount }

const readStateBefore = async (host: HostReader): Promise<StateBeforeCopy> => {
  const fact = await readEtcdMemberFact(host)
  const agreed = await host.etcd.countObjects(true)
  const count = agreed ?? (await host.etcd.countObjects(false))
  if (fact === null || count === null)
    throw new DroverError('etcd.copy', "etcd on this host isn't responding")
  return { fact, agreed: agreed !== null, count }
}

const describeSnapshot = async (
  host: HostReader,
  { fact, agreed, count }: StateBeforeCopy,
): Promise<SnapshotDetails> => {
  const [now, status] = await Promise.all([readEtcdMemberFact(host), host.etcd.status()])
  const revision = { before: count.revision, after: Math.max(count.revision, status?.revision ?? 0) }
  return {
    objects: count.count,
    grade: gradeEtcdSnapshot({ agreed, before: toMemberStatus(fact), after: toMemberStatus(now) }),
    etcd: {
      member: fact.id,
      revision,
      leader: { before: fact.leader, after: now?.leader ?? null },
      members: (fact.members ?? []).map(({ name }) => name),
    },
  }
}

/**
 * Takes a snapshot from this host's etcd member. {@link gradeEtcdSnapshot} rates it as consistent or degraded.
 * Objects are counted just before the snapshot.
 */
export const etcdSnapshotter: Snapshotter = {
  unavailableReason,
  bytes: async (host) => (await host.files.stat(ETCD_DATABASE))?.bytes ?? 0,
  copy: async (host, to, reportProgress) => {
    const before = await readStateBefore(host)
    const onBytes = throttleProgress((bytes) =>
      reportProgress(`${String(Math.floor(bytes / MIB))} MiB copied`),
    )
    await host.etcd.copy({ to, onBytes })
    return describeSnapshot(host, before)
  },
}
