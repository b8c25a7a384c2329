import { clientUrl, type EtcdMember, peerUrl } from './member.ts'
import { type RangeAsked, rangeIn } from './range.ts'
import { type Refusal, REFUSALS } from './refusals.ts'

/** An HTTP response, or null if the request times out. */
export type Answer = { readonly status: number; readonly body: string } | null

/** The state of the etcd member that handles a request. */
export type Asked = {
  /** The member's own ID. */
  readonly id: string
  readonly members: readonly EtcdMember[]
  /** The ID of the member's leader, or null if it has none. */
  readonly leader: string | null
  /** The stored keys, in creation order. */
  readonly keys: readonly string[]
}

const ok = (body: object): Answer => ({ status: 200, body: JSON.stringify(body) })

const refused = ({ status, code, message }: Refusal): Answer => ({
  status,
  body: JSON.stringify({ code, message, details: [] }),
})

/** The gateway omits empty and false fields. */
const shown = ({ id, name, ip, learner }: EtcdMember): object => ({
  ID: id,
  ...(name === '' ? {} : { name }),
  peerURLs: [peerUrl(ip)],
  ...(name === '' ? {} : { clientURLs: [clientUrl(ip)] }),
  ...(learner ? { isLearner: true } : {}),
})

/** Builds the response to a membership change: the new member list, or the refusal. */
export const answerChange = (outcome: Refusal | readonly EtcdMember[]): Answer =>
  'message' in outcome ? refused(outcome) : ok({ members: outcome.map(shown) })

const answerStatus = ({ leader, keys }: Asked, { id, learner }: EtcdMember): Answer =>
  ok({
    header: { member_id: id, revision: String(keys.length) },
    raftIndex: '7',
    ...(leader === null ? {} : { leader }),
    ...(learner ? { isLearner: true } : {}),
  })

/** Without a leader, a member only serves serializable reads. */
const answerRange = ({ leader, keys }: Asked, range: RangeAsked, learner: boolean): Answer => {
  if (range.serializable === true) return ok(rangeIn(keys, range))
  if (learner) return refused(REFUSALS.isLearner)
  return leader === null ? null : ok(rangeIn(keys, range))
}

/**
 * Simulates a member's gRPC gateway on port 2382. A learner refuses most requests, and a removed member
 * doesn't respond.
 */
export const askGateway = (asked: Asked, path: string, body: string): Answer => {
  const own = asked.members.find(({ id }) => id === asked.id)
  if (own === undefined) return null
  if (path === '/v3/maintenance/status') return answerStatus(asked, own)
  if (path === '/v3/kv/range') return answerRange(asked, JSON.parse(body) as RangeAsked, own.learner)
  if (path !== '/v3/cluster/member/list') return { status: 404, body: 'Not Found' }
  return own.learner
    ? refused(REFUSALS.isLearner)
    : ok({ header: { member_id: own.id }, members: asked.members.map(shown) })
}

/** Simulates a member's health endpoint on port 2381. A member is healthy while it has a leader. */
export const askHealth = (hearsLeader: boolean): Answer => ({
  status: hearsLeader ? 200 : 503,
  body: JSON.stringify({ health: String(hearsLeader), reason: hearsLeader ? '' : 'RAFT NO LEADER' }),
})
