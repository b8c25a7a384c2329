// Decides which server's data a cluster continues from when it moves to new addresses.
import {
  compareRaftPositions,
  createMessage,
  type Finding,
  formatNameList,
  type HostId,
  K3S_LAYOUT,
  type RaftPosition,
  type ResolvedConfig,
} from '@drover/protocol'
import { hasVote, votersWithEveryWrite, type Quorum } from '../../quorum/judge-quorum.ts'
import { serverIdsOf } from '../cluster-state/members.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { isDeclaredLost } from '../cluster-state/role-candidate.ts'
import { finding } from '../finding.ts'
import { mustClusterMove, withQuorum } from './must-cluster-move.ts'

type ClusterMove = {
  /** Null if too few servers can take part. */
  readonly fields: Pick<ResolvedConfig, 'seed' | 'incarnation' | 'move'> | null
  readonly findings: readonly Finding[]
}

type Input = ReturnType<typeof withQuorum>
type ServerLog = { readonly id: HostId; readonly log: RaftPosition }

/** A log from before the last restore or move can't be compared with the others. */
const currentLogsOf = ({ previous, view, quorum, etcdLogs }: Input): readonly ServerLog[] =>
  serverIdsOf(previous.roles).flatMap((id) => {
    const log = etcdLogs?.[id]
    const isCurrent = view.hosts[id]?.own.k3s?.datastore === 'etcd' && quorum.standings.get(id) !== 'old-data'
    return isCurrent && typeof log === 'object' ? [{ id, log }] : []
  })

const whyLeftOut = (input: Input, { host }: Quorum['voters'][number]): string => {
  if (host === undefined) return "etcd lists servers that aren't in the coordinator's database"
  const name = hostNameOf(input, host)
  const log = input.etcdLogs?.[host]
  if (input.previous.roles[host] !== 'server') return `${name} is no server in the coordinator's database`
  if (log === undefined) return `${name} is unreachable`
  return typeof log === 'string' ? log : `${name} no longer has the cluster's data`
}

const refuseMinority = (input: Input, logs: readonly ServerLog[]): ClusterMove => {
  const { previous, view, quorum } = input
  const missing = quorum.voters.filter(({ host }) => logs.every(({ id }) => id !== host))
  const servers = serverIdsOf(previous.roles)
  const onto = logs[0]?.id ?? servers.find((id) => view.hosts[id]?.online.value === true)
  const message = createMessage(quorum.areVotersKnown ? 'finding.move-minority' : 'finding.move-unknown', {
    cluster: input.spec.cluster,
    have: quorum.voters.length - missing.length,
    servers: quorum.voters.length,
    quorum: quorum.needed,
    why: [...new Set(missing.map((voter) => whyLeftOut(input, voter)))].toSorted().join('; '),
    onto: onto === undefined ? 'HOST' : hostNameOf(input, onto),
  })
  return { fields: null, findings: [finding('fatal', message, servers)] }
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
 * Chooses the server that the moved cluster continues from. Its etcd log is at least as new as those of a
 * majority of the voters, so it has every acknowledged write. A server that stays is preferred, then the
 * newer log, and then the first server. Returns null if the cluster needn't move.
 */
export const chooseClusterMove = (
  resolveInput: ResolveInput,
  node: ResolvedConfig['node'],
  leaving: ReadonlySet<HostId>,
): ClusterMove | null => {
  if (resolveInput.previous === null || resolveInput.etcdLogs === undefined) return null
  const input = withQuorum(resolveInput, resolveInput.previous)
  if (!mustClusterMove(input, node)) return null
  const { previous, quorum } = input
  const logs = currentLogsOf(input)
  const coveredBy = (source: ServerLog): HostId[] =>
    logs.filter(({ log }) => compareRaftPositions(log, source.log) <= 0).map(({ id }) => id)
  const newest = logs
    .toSorted(
      (a, b) =>
        Number(leaving.has(a.id)) - Number(leaving.has(b.id)) ||
        compareRaftPositions(b.log, a.log) ||
        Number(b.id === previous.seed) - Number(a.id === previous.seed),
    )
    .find(
      (source) =>
        coveredBy(source).filter((id) => hasVote(quorum, id)).length >= votersWithEveryWrite(quorum),
    )
  if (newest === undefined) return refuseMinority(input, logs)
  const servers = coveredBy(newest)
  // A server that already had this number would count as moved.
  const incarnation = Math.max(input.incarnation, quorum.incarnation) + 1
  const summary = createMessage('finding.move', {
    cluster: input.spec.cluster,
    hosts: formatNameList(servers.map((id) => hostNameOf(input, id))),
    seed: hostNameOf(input, newest.id),
    folder: `${K3S_LAYOUT.data}/server/db.before-${String(incarnation)}`,
  })
  const late = serverIdsOf(previous.roles)
    .filter(
      (id) =>
        hasVote(quorum, id) && !isDeclaredLost(input, id) && input.view.hosts[id]?.online.value !== true,
    )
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
