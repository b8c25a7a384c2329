import { DroverError } from '@drover/protocol'
import { type EtcdMemberLookup, findEtcdMember, notVotingReason } from '../../core/etcd/membership.ts'
import { etcdErrorMessage } from '../../core/etcd/responses.ts'
import { readEtcdMemberFact } from '../../facts/readers/etcd.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'

type Context = StepContext<'etcd.promote'>

const NO_MEMBER_LIST = { is: 'absent', message: "etcd on this host isn't listing its members" } as const

const lookUpMember = async (host: HostReader, { params }: Context): Promise<EtcdMemberLookup> => {
  const members = await host.etcd.members()
  return members === null ? NO_MEMBER_LIST : findEtcdMember(members, params)
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const mismatch = await checkExpectedClaim(host, context.params)
  if (mismatch !== null) return mismatch
  const found = await lookUpMember(host, context)
  if (found.is === 'voter') return { is: 'satisfied', message: `member ${found.id} is a voter` }
  if (found.is === 'ambiguous') return blocked('etcd.promote', found.message)
  const own = notVotingReason(await readEtcdMemberFact(host))
  if (own !== null) return blocked('etcd.promote', `this host can't promote: ${own}`)
  return { is: 'needed', message: found.is === 'learner' ? `member ${found.id} is a learner` : found.message }
}

/** Slightly longer than the time that k3s itself gives a learner to catch up. */
const PROMOTE_TIMEOUT_MS = 360_000
/**
 * Poll quickly once the learner exists, because it catches up within moments. Before that, the joining server
 * takes seconds to add the learner.
 */
const POLL_INTERVAL_MS = { learner: 100, absent: 400 } as const

/** The outcome of one promotion request: whether etcd accepted it, and a progress message. */
type PromoteOutcome = { readonly accepted: boolean; readonly waitingFor: string }

/** Requests the promotion once. etcd itself refuses while the learner is behind. */
const promote = async (host: HostWriter, id: string): Promise<PromoteOutcome> => {
  const response = await host.etcd.promote(id)
  if (response === null)
    return { accepted: false, waitingFor: `etcd isn't responding to the request to promote learner ${id}` }
  if (response.status === 200)
    return {
      accepted: true,
      waitingFor: `learner ${id} has been promoted; waiting for the member list to show it`,
    }
  const errorText = etcdErrorMessage(response.body)
  const early = errorText.includes('in sync with leader')
  return {
    accepted: false,
    waitingFor: early
      ? `learner ${id} hasn't caught up with the leader yet`
      : `etcd isn't promoting learner ${id} yet: ${errorText}`,
  }
}

/**
 * A learner that its peers can't reach for this long won't catch up, and it blocks other servers from
 * joining.
 */
const UNREACHABLE_TIMEOUT_MS = 60_000
const REACHABILITY_CHECK_MS = 5_000

/** Periodically checks that the learner is reachable. Throws for a stuck learner, so that it can be removed. */
const createReachabilityCheck = (
  host: HostReader,
  context: Context,
): ((found: EtcdMemberLookup) => Promise<void>) => {
  let reachableAt = context.elapsed()
  let checkedAt = reachableAt
  return async (found) => {
    const now = context.elapsed()
    if (found.is === 'learner' && now - checkedAt < REACHABILITY_CHECK_MS) return
    checkedAt = now
    if (found.is !== 'learner' || (await host.etcd.canReachPeer(found.peer))) reachableAt = now
    else if (now - reachableAt >= UNREACHABLE_TIMEOUT_MS)
      throw new DroverError(
        'etcd.promote',
        `learner ${found.id} of ${context.params.node} hasn't responded to its peers for ${String(Math.round((now - reachableAt) / 1000))} s`,
      )
  }
}

const apply = async (host: HostWriter, context: Context): Promise<{ id: string; promoted: boolean }> => {
  const began = context.elapsed()
  const checkReachable = createReachabilityCheck(host, context)
  let promoted = false
  const report = skipRepeatedMessages(context.reportProgress)
  let id = ''
  let isLearner = false
  await poll(host, { intervalMs: () => POLL_INTERVAL_MS[isLearner ? 'learner' : 'absent'] }, async () => {
    const found = await lookUpMember(host, context)
    isLearner = found.is === 'learner'
    await checkReachable(found)
    if (found.is === 'voter') {
      id = found.id
      return true
    }
    if (found.is === 'ambiguous') throw new DroverError('etcd.promote', found.message)
    const { accepted, waitingFor } =
      found.is === 'learner' ? await promote(host, found.id) : { accepted: false, waitingFor: found.message }
    promoted ||= accepted
    report(waitingFor)
    const ms = context.elapsed() - began
    if (!context.signal.aborted && ms < PROMOTE_TIMEOUT_MS) return false
    throw new DroverError(
      'etcd.promote',
      `${context.params.node} didn't become a voter within ${String(Math.round(ms / 1000))} s: ${waitingFor}`,
    )
  })
  return { id, promoted }
}

const MAX_POLLS = 20

const verify: StepModule<'etcd.promote'>['verify'] = async (host, { params }) => {
  const result = await poll(host, { intervalMs: 500, retries: MAX_POLLS }, async () => {
    const members = (await host.etcd.members()) ?? []
    const found = findEtcdMember(members, params)
    return (
      found.is === 'voter' && { id: found.id, voters: members.filter((member) => !member.learner).length }
    )
  })
  if (result) return result
  throw new DroverError('etcd.promote', `the member list doesn't show ${params.node} as a voter`)
}

/** Promotes the etcd learner of one joining server as soon as etcd allows it. A promotion can't be undone. */
export const etcdPromoteStep: StepModule<'etcd.promote'> = {
  check,
  apply,
  verify,
  undo: 'irreversible',
}
