import { DroverError, type EtcdFact, saysItVotes } from '@drover/protocol'
import type { EtcdCount } from '../../core/parse/etcd-count.ts'
import { gradeEtcd, type MemberSeen } from '../../core/snapshots/grade-etcd.ts'
import { readEtcd } from '../../facts/readers/etcd.ts'
import { MIB } from '../../core/space.ts'
import { nowAndThen } from './now-and-then.ts'
import type { HostReader } from '../../host/host.ts'
import { below } from '../../host/path.ts'
import { DATASTORE } from '../../host/read/datastore.ts'
import type { Taken, Taker } from './taker.ts'

const DATA = below(DATASTORE.member, 'snap', 'db')

const seen = (told: EtcdFact | null): MemberSeen =>
  told === null ? null : { votes: told.member === 'voter', leader: told.leader, healthy: saysItVotes(told) }

const lacks = async (host: HostReader): Promise<string | null> => {
  if (!(await host.files.has(DATASTORE.member))) return 'this host has no etcd member'
  const told = await readEtcd(host)
  if (told === null) return "its etcd member isn't responding"
  return told.member === 'learner' ? "its etcd member is a learner, and learners can't be copied" : null
}

/**
 * The member's state before the copy starts. If the leader doesn't confirm the count (`agreed` is false), it
 * is the member's local one.
 */
type Before = { readonly told: EtcdFact; readonly agreed: boolean; readonly count: EtcdCount }

const look = async (host: HostReader): Promise<Before> => {
  const told = await readEtcd(host)
  const agreed = await host.etcd.countObjects(true)
  const count = agreed ?? (await host.etcd.countObjects(false))
  if (told === null || count === null)
    throw new DroverError('etcd.copy', "etcd on this host isn't responding")
  return { told, agreed: agreed !== null, count }
}

const after = async (host: HostReader, { told, agreed, count }: Before): Promise<Taken> => {
  const [now, status] = await Promise.all([readEtcd(host), host.etcd.status()])
  const revision = { before: count.revision, after: Math.max(count.revision, status?.revision ?? 0) }
  return {
    objects: count.count,
    grade: gradeEtcd({ agreed, before: seen(told), after: seen(now) }),
    etcd: {
      member: told.id,
      revision,
      leader: { before: told.leader, after: now?.leader ?? null },
      members: (told.members ?? []).map(({ name }) => name),
    },
  }
}

/**
 * Takes a snapshot from this host's etcd member, graded by {@link gradeEtcd}. The object count is from the
 * revision before the copy.
 */
export const takeEtcd: Taker = {
  lacks,
  bytes: async (host) => (await host.files.stat(DATA))?.bytes ?? 0,
  copy: async (host, to, say) => {
    const before = await look(host)
    const onBytes = nowAndThen((bytes) => say(`${String(Math.floor(bytes / MIB))} MiB copied`))
    await host.etcd.copy({ to, onBytes })
    return after(host, before)
  },
}
