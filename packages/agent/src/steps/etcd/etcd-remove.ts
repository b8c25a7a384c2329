import { DroverError } from '@drover/protocol'
import {
  checkMemberRemoval,
  type EtcdMemberLookup,
  findEtcdMember,
  notVotingReason,
} from '../../core/etcd/membership.ts'
import { etcdErrorMessage, type EtcdListMember } from '../../core/etcd/responses.ts'
import { readEtcdMemberFact } from '../../facts/readers/etcd.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'

type Context = StepContext<'etcd.remove'>
type RemovalLookup = { readonly members: readonly EtcdListMember[]; readonly found: EtcdMemberLookup }

const lookUpMember = async (host: HostReader, { params }: Context): Promise<RemovalLookup | null> => {
  const members = await host.etcd.members()
  return members === null ? null : { members, found: findEtcdMember(members, params) }
}

/** Returns why the member must not be removed, or null. */
const removalBlocker = async (
  host: HostReader,
  { params }: Context,
  { members, found }: RemovalLookup,
): Promise<string | null> => {
  if (found.is === 'absent') return null
  if (found.is === 'ambiguous') return found.message
  const own = await host.etcd.status()
  return own === null
    ? "its etcd isn't responding"
    : checkMemberRemoval(members, { id: found.id, self: own.id, only: params.only })
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const mismatch = await checkExpectedClaim(host, context.params)
  if (mismatch !== null) return mismatch
  const own = notVotingReason(await readEtcdMemberFact(host))
  if (own !== null) return blocked('etcd.remove', `this host can't remove members: ${own}`)
  const lookup = await lookUpMember(host, context)
  if (lookup === null) return blocked('etcd.remove', "etcd on this host isn't listing its members")
  if (lookup.found.is === 'absent') return { is: 'satisfied', message: lookup.found.message }
  const message = await removalBlocker(host, context, lookup)
  return message === null
    ? { is: 'needed', message: `${context.params.node} still has an etcd member` }
    : blocked('etcd.remove', message)
}

/**
 * How long to keep retrying. etcd refuses to remove a member for some seconds after any member has
 * reconnected.
 */
const REMOVE_TIMEOUT_MS = 60_000
const POLL_INTERVAL_MS = 500

/**
 * Requests the removal once. Returns a progress message, or null once the member is gone. Throws if it must
 * not be removed.
 */
const tryOnce = async (host: HostWriter, context: Context): Promise<string | null> => {
  const lookup = await lookUpMember(host, context)
  if (lookup === null) return "etcd on this host isn't listing its members"
  const { found } = lookup
  const message = await removalBlocker(host, context, lookup)
  if (message !== null || found.is === 'ambiguous')
    throw new DroverError('etcd.remove', message ?? 'more than one member matches')
  if (found.is === 'absent') return null
  const response = await host.etcd.remove(found.id)
  if (response === null) return `etcd isn't responding to the request to remove member ${found.id}`
  return response.status === 200
    ? `member ${found.id} has been removed; waiting for the member list to show it`
    : `etcd isn't removing member ${found.id}: ${etcdErrorMessage(response.body)}`
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const began = context.elapsed()
  const report = skipRepeatedMessages(context.reportProgress)
  await poll(host, { intervalMs: POLL_INTERVAL_MS }, async () => {
    const waitingFor = await tryOnce(host, context)
    if (waitingFor === null) return true
    report(waitingFor)
    const ms = context.elapsed() - began
    if (!context.signal.aborted && ms < REMOVE_TIMEOUT_MS) return false
    throw new DroverError(
      'etcd.remove',
      `the member of ${context.params.node} still exists after ${String(Math.round(ms / 1000))} s: ${waitingFor}`,
    )
  })
  return null
}

const MAX_POLLS = 20

const verify: StepModule<'etcd.remove'>['verify'] = async (host, context) => {
  const members = await poll(host, { intervalMs: POLL_INTERVAL_MS, retries: MAX_POLLS }, async () => {
    const lookup = await lookUpMember(host, context)
    return lookup?.found.is === 'absent' && lookup.members
  })
  if (members) return { voters: members.filter(({ learner }) => !learner).length }
  throw new DroverError('etcd.remove', `the member list still shows ${context.params.node}`)
}

/**
 * Removes another server's etcd member if the remaining voters keep quorum. etcd itself checks that they are
 * connected.
 */
export const etcdRemoveStep: StepModule<'etcd.remove'> = {
  check,
  apply,
  verify,
  undo: 'irreversible',
}
