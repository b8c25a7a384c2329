import {
  type HostId,
  type HostView,
  isK3sRunning,
  isVotingMember,
  type ResolvedConfig,
} from '@drover/protocol'
import { judgeQuorum, type MemberList, type Quorum, type ServerReport } from '../../quorum/judge-quorum.ts'
import { hasLostData } from './host-state.ts'
import { serverIdsOf } from './members.ts'
import type { ResolveInput } from './resolve-input.ts'

const k3sStateOf = ({ online, own }: HostView): ServerReport['k3s'] => {
  if (!online.value) return 'offline'
  if (!isK3sRunning(own.k3s)) return 'down'
  return isVotingMember(own.etcd) ? 'voting' : 'starting'
}

const incarnationOf = (resolved: ResolvedConfig, host: HostView): number | null => {
  const hasData = host.own.k3s?.datastore === 'etcd' || !host.online.value || hasLostData({ resolved }, host)
  return hasData ? (host.own.claim?.incarnation ?? null) : null
}

const reportOf = (resolved: ResolvedConfig, id: HostId, host: HostView): ServerReport => {
  const change = host.own.k3s?.wasActive === false ? 'joining' : null
  return {
    id,
    k3s: k3sStateOf(host),
    incarnation: incarnationOf(resolved, host),
    // The plan decides which servers move.
    hasMoved: false,
    change: resolved.leaving?.includes(id) === true ? 'leaving' : change,
    isGivenUp: resolved.lost?.[id] !== undefined,
  }
}

/** Judges the quorum of an etcd cluster from the planner's view of its servers. */
export const quorumInView = (
  resolved: ResolvedConfig,
  view: ResolveInput['view'],
  list: MemberList | null,
): Quorum =>
  judgeQuorum(
    serverIdsOf(resolved.roles).flatMap((id) => {
      const host = view.hosts[id]
      return host === undefined ? [] : reportOf(resolved, id, host)
    }),
    list,
  )
