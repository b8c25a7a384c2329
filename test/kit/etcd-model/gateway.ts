import { clientUrl, type EtcdMember, peerUrl } from './member.ts'
import { type RangeRequest, evaluateRange } from './range.ts'
import { type EtcdRefusal, ETCD_REFUSALS } from './refusals.ts'

/** An HTTP response, or null if the request times out. */
export type GatewayResponse = { readonly status: number; readonly body: string } | null

/** The state of the etcd member that handles a request. */
export type GatewayMemberState = {
  /** The member's own ID. */
  readonly id: string
  readonly members: readonly EtcdMember[]
  /** The ID of the member's leader, or null if it has none. */
  readonly leader: string | null
  /** The stored keys, in creation order. */
  readonly keys: readonly string[]
  /** The sizes of its database in MB, and the members that have a NOSPACE alarm. */
  readonly space?: {
    readonly size: number
    readonly used: number
    readonly quota: number
    readonly alarms: readonly string[]
  }
}

const ok = (body: object): GatewayResponse => ({ status: 200, body: JSON.stringify(body) })

const refused = ({ status, code, message }: EtcdRefusal): GatewayResponse => ({
  status,
  body: JSON.stringify({ code, message, details: [] }),
})

/** The gateway omits empty and false fields. */
const toGatewayMember = ({ id, name, ip, learner }: EtcdMember): object => ({
  ID: id,
  ...(name === '' ? {} : { name }),
  peerURLs: [peerUrl(ip)],
  ...(name === '' ? {} : { clientURLs: [clientUrl(ip)] }),
  ...(learner ? { isLearner: true } : {}),
})

/** Builds the response to a membership change: the new member list, or the refusal. */
export const memberChangeResponse = (outcome: EtcdRefusal | readonly EtcdMember[]): GatewayResponse =>
  'message' in outcome ? refused(outcome) : ok({ members: outcome.map(toGatewayMember) })

const spaceFields = ({ size, used, quota, alarms }: NonNullable<GatewayMemberState['space']>): object => ({
  dbSize: String(size * 2 ** 20),
  dbSizeInUse: String(used * 2 ** 20),
  dbSizeQuota: String(quota * 2 ** 20),
  errors: alarms.map((id) => `memberID:${id} alarm:NOSPACE `),
})

const statusResponse = (
  { leader, keys, space }: GatewayMemberState,
  { id, learner }: EtcdMember,
): GatewayResponse =>
  ok({
    ...(space === undefined ? {} : spaceFields(space)),
    header: { member_id: id, revision: String(keys.length) },
    raftIndex: '7',
    raftAppliedIndex: '7',
    ...(leader === null ? {} : { leader }),
    ...(learner ? { isLearner: true } : {}),
  })

/** Without a leader, a member only serves serializable reads. */
const rangeResponse = (
  { leader, keys }: GatewayMemberState,
  range: RangeRequest,
  learner: boolean,
): GatewayResponse => {
  if (range.serializable === true) return ok(evaluateRange(keys, range))
  if (learner) return refused(ETCD_REFUSALS.isLearner)
  return leader === null ? null : ok(evaluateRange(keys, range))
}

/**
 * Simulates a member's gRPC gateway on port 2382. A learner refuses most requests, and a removed member
 * doesn't respond.
 */
export const handleGatewayRequest = (
  member: GatewayMemberState,
  path: string,
  body: string,
): GatewayResponse => {
  const own = member.members.find(({ id }) => id === member.id)
  if (own === undefined) return null
  if (path === '/v3/maintenance/status') return statusResponse(member, own)
  if (path === '/v3/kv/range') return rangeResponse(member, JSON.parse(body) as RangeRequest, own.learner)
  if (path !== '/v3/cluster/member/list') return { status: 404, body: 'Not Found' }
  return own.learner
    ? refused(ETCD_REFUSALS.isLearner)
    : ok({ header: { member_id: own.id }, members: member.members.map(toGatewayMember) })
}

/** Simulates a member's health endpoint on port 2381. A member is healthy while it has a leader. */
export const healthResponse = (hasLeader: boolean): GatewayResponse => ({
  status: hasLeader ? 200 : 503,
  body: JSON.stringify({ health: String(hasLeader), reason: hasLeader ? '' : 'RAFT NO LEADER' }),
})

/** Simulates /members on a member's peer port. Unlike the gateway, it has IDs as JSON numbers. */
export const peerMembersBody = (members: readonly EtcdMember[]): string =>
  JSON.stringify(
    members.map((member) => ({ ...toGatewayMember(member), ID: undefined, id: Number(member.id) })),
  )
