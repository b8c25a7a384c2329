// Decides which server's data a cluster continues from when it moves to new addresses.
import {
  compareRaftPositions,
  createMessage,
  type Finding,
  formatNameList,
  type HostId,
  K3S_LAYOUT,
  quorumOf,
  type ResolvedConfig,
} from '@drover/protocol'
import { serverIdsOf } from '../cluster-state/members.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { quorumInView } from '../cluster-state/planned-quorum.ts'
import { finding } from '../finding.ts'
import { membersToMoveTogether, newestIncarnationOf, unrecordedServersOf } from './members-to-move.ts'

type ClusterMove = {
  /** Null if too few servers can take part. */
  readonly fields: Pick<ResolvedConfig, 'seed' | 'incarnation' | 'move'> | null
  readonly findings: readonly Finding[]
}

/** etcd may list servers that a restored database lacks, and that aren't in the plan's view either. */
const countMembers = (
  { previous, view, memberList = null }: ResolveInput,
  members: readonly HostId[],
): number =>
  Math.max(members.length, previous === null ? 0 : quorumInView(previous, view, memberList).voters.length)

const refuseMinority = (
  input: ResolveInput,
  members: readonly HostId[],
  known: readonly HostId[],
): ClusterMove => {
  const missing = members.filter((id) => !known.includes(id))
  const reasons = missing.map((id) => {
    const reason = input.etcdLogs?.[id]
    if (typeof reason === 'string') return reason
    if (input.previous?.roles[id] !== 'server')
      return `${hostNameOf(input, id)} is no server in the coordinator's database`
    return `${hostNameOf(input, id)} is ${reason === undefined ? 'unreachable' : 'leaving the cluster'}`
  })
  const total = countMembers(input, members)
  if (total > members.length) reasons.push("etcd lists servers that aren't in the coordinator's database")
  const servers = serverIdsOf(input.previous?.roles ?? {})
  const onto = known[0] ?? servers.find((id) => input.view.hosts[id]?.online.value === true)
  const message = createMessage('finding.move-minority', {
    cluster: input.spec.cluster,
    have: known.length,
    servers: total,
    quorum: quorumOf(total),
    why: reasons.toSorted().join('; '),
    onto: onto === undefined ? 'HOST' : hostNameOf(input, onto),
  })
  return { fields: null, findings: [finding('fatal', message, missing)] }
}

/** `etcd.stop` refuses a log that has grown since the plan, except on the server that the move continues from. */
const warnIfStillWriting = (
  { view, spec: { cluster } }: ResolveInput,
  others: readonly HostId[],
): readonly Finding[] =>
  others.some((id) => view.hosts[id]?.own.etcd === 'voter')
    ? [finding('asks', createMessage('finding.move-running', { cluster }))]
    : []

/**
 * Chooses the server that the moved cluster continues from: the one with the newest etcd log among a majority
 * of the members. The first server wins a tie. A leaving server is never chosen, so it counts towards that
 * majority only if its log is no newer. Returns null if the cluster needn't move.
 */
export const chooseClusterMove = (
  input: ResolveInput,
  node: ResolvedConfig['node'],
  leaving: ReadonlySet<HostId>,
): ClusterMove | null => {
  const { previous, etcdLogs } = input
  if (previous === null || etcdLogs === undefined) return null
  const recorded = membersToMoveTogether({ ...input, previous }, node)
  if (recorded === null) return null
  const members = [...recorded, ...unrecordedServersOf({ ...input, previous })]
  const logs = members.flatMap((id) => (typeof etcdLogs[id] === 'object' ? [{ id, log: etcdLogs[id] }] : []))
  const [newest] = logs
    .filter(({ id }) => !leaving.has(id))
    .toSorted(
      (a, b) =>
        compareRaftPositions(b.log, a.log) || Number(b.id === previous.seed) - Number(a.id === previous.seed),
    )
  const servers = logs
    .filter(({ log }) => newest !== undefined && compareRaftPositions(log, newest.log) <= 0)
    .map(({ id }) => id)
  if (newest === undefined || servers.length < quorumOf(countMembers(input, members)))
    return refuseMinority(input, members, servers)
  // A server that already had this number would count as moved.
  const incarnation = Math.max(input.incarnation, newestIncarnationOf({ ...input, previous })) + 1
  const summary = createMessage('finding.move', {
    cluster: input.spec.cluster,
    hosts: formatNameList(servers.map((id) => hostNameOf(input, id))),
    seed: hostNameOf(input, newest.id),
    folder: `${K3S_LAYOUT.data}/server/db.before-${String(incarnation)}`,
  })
  const late = members
    .filter((id) => input.view.hosts[id]?.online.value !== true)
    .map((id) => finding('note', createMessage('finding.move-late', { host: hostNameOf(input, id) }), [id]))
  return {
    fields: { seed: newest.id, incarnation, move: { servers, log: newest.log } },
    findings: [
      finding('asks', summary, servers),
      ...late,
      ...warnIfStillWriting(
        input,
        servers.filter((id) => id !== newest.id),
      ),
    ],
  }
}
