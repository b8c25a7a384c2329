import { DroverError, type EtcdFact, isVotingByOwnReport, type Snapshot } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'
import type { StepContext } from '../shared/step.ts'
import {
  COUNT_KINE_OBJECTS_SQL,
  type EtcdMemberObservation,
  gradeEtcdSnapshot,
} from '../../core/snapshots/meta.ts'
import { DATASTORE_PATHS, ETCD_DATABASE, sqliteBytes } from '../../host/read/datastore.ts'
import { isApiReady } from '../../host/read/kube-objects.ts'
import type { EtcdCount } from '../../core/etcd/responses.ts'
import { readEtcdMemberFact } from '../../facts/readers/etcd.ts'
import { MIB } from '../../core/disk-space.ts'
import { throttleProgress } from '../shared/download.ts'
import { snapshotBytes, snapshotFolder, snapshotMetaFile } from '../../host/read/snapshots.ts'

/** The metadata that taking a snapshot yields besides the file. */
export type SnapshotDetails = Pick<Snapshot, 'objects' | 'grade' | 'etcd'>

/** Takes snapshots of one kind of datastore. */
export type Snapshotter = {
  /** Returns why the host can't take a snapshot, or null if it can. */
  readonly unavailableReason: (host: HostReader) => Promise<string | null>
  /** An upper bound on the snapshot's size. */
  readonly bytes: (host: HostReader) => Promise<number>
  /** Writes the snapshot to a new, durable file and checks it. */
  readonly copy: (
    host: HostWriter,
    to: AbsolutePath,
    reportProgress: StepContext<'snapshot.take'>['reportProgress'],
  ) => Promise<SnapshotDetails>
}

/**
 * This also runs for a scheduled snapshot on a server that has lost its etcd data, so the message doesn't
 * assume SQLite.
 */
const sqliteUnavailableReason = async (host: HostReader): Promise<string | null> => {
  if (await host.files.has(DATASTORE_PATHS.sqlite)) return null
  return (await host.files.has(DATASTORE_PATHS.member))
    ? 'this server has moved its data to etcd'
    : `this server has no datastore in ${DATASTORE_PATHS.folder}`
}

/**
 * Copies k3s's SQLite file with SQLite's backup API. The snapshot is graded consistent if the API server is
 * ready.
 */
export const sqliteSnapshotter: Snapshotter = {
  unavailableReason: sqliteUnavailableReason,
  bytes: sqliteBytes,
  copy: async (host, to) => {
    const objects = await host.sqlite.copy({
      from: DATASTORE_PATHS.sqlite,
      to,
      count: COUNT_KINE_OBJECTS_SQL,
    })
    return { objects, grade: (await isApiReady(host)) ? 'consistent' : 'degraded' }
  },
}

const toMemberStatus = (fact: EtcdFact | null): EtcdMemberObservation =>
  fact === null
    ? null
    : { votes: fact.member === 'voter', leader: fact.leader, healthy: isVotingByOwnReport(fact) }

const etcdUnavailableReason = async (host: HostReader): Promise<string | null> => {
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
  unavailableReason: etcdUnavailableReason,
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

/**
 * Removes a snapshot and returns the size of its file. meta.json goes first, so that a crash can't leave
 * something that looks complete.
 */
export const removeSnapshot = async (host: HostWriter, name: string): Promise<number> => {
  const bytes = await snapshotBytes(host, name)
  await host.files.remove(snapshotMetaFile(name))
  await host.files.removeTree(snapshotFolder(name))
  return bytes
}
