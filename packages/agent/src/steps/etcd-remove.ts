import { DroverError } from '@drover/protocol'
import { type Found, findMember } from '../core/k3s/find-member.ts'
import { againstRemoval } from '../core/k3s/may-remove.ts'
import { notVoting } from '../core/k3s/not-voting.ts'
import { etcdWords } from '../core/parse/etcd-gateway.ts'
import type { ListedMember } from '../core/parse/etcd-members.ts'
import { readEtcd } from '../facts/readers/etcd.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { heldClaim } from './pieces/against-claim.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'etcd.remove'>
type Looked = { readonly members: readonly ListedMember[]; readonly found: Found }

const look = async (host: HostReader, { params }: Context): Promise<Looked | null> => {
  const members = await host.etcd.members()
  return members === null ? null : { members, found: findMember(members, params) }
}

/** Returns why the member must not be removed, or null. */
const against = async (
  host: HostReader,
  { params }: Context,
  { members, found }: Looked,
): Promise<string | null> => {
  if (found.is === 'absent') return null
  if (found.is === 'ambiguous') return found.said
  const own = await host.etcd.status()
  return own === null
    ? "its etcd isn't responding"
    : againstRemoval(members, { id: found.id, self: own.id, only: params.only })
}

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const claim = await heldClaim(host, context.params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  const own = notVoting(await readEtcd(host))
  if (own !== null) return blocked('etcd.remove', `this host can't remove members: ${own}`)
  const looked = await look(host, context)
  if (looked === null) return blocked('etcd.remove', "etcd on this host isn't listing its members")
  if (looked.found.is === 'absent') return { is: 'satisfied', said: looked.found.said }
  const said = await against(host, context, looked)
  return said === null
    ? { is: 'needed', said: `${context.params.node} still has an etcd member` }
    : blocked('etcd.remove', said)
}

/** etcd refuses a removal for some seconds after a member has come back, as it does a promotion. */
const GIVE_UP = 60_000
const EVERY = 500

/**
 * Requests the removal once. Returns a progress message, or null once the member is gone. Throws if it must
 * not be removed.
 */
const tryOnce = async (host: HostWriter, context: Context): Promise<string | null> => {
  const looked = await look(host, context)
  if (looked === null) return "etcd on this host isn't listing its members"
  const { found } = looked
  const said = await against(host, context, looked)
  if (said !== null || found.is === 'ambiguous')
    throw new DroverError('etcd.remove', said ?? 'more than one member matches')
  if (found.is === 'absent') return null
  const answer = await host.etcd.remove(found.id)
  if (answer === null) return `etcd isn't responding to the request to remove member ${found.id}`
  return answer.status === 200
    ? `member ${found.id} has been removed; waiting for the member list to show it`
    : `etcd isn't removing member ${found.id}: ${etcdWords(answer.body)}`
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const began = context.elapsed()
  let before = ''
  for (;;) {
    const waits = await tryOnce(host, context)
    if (waits === null) return null
    if (waits !== before) context.say(waits)
    before = waits
    const ms = context.elapsed() - began
    if (context.signal.aborted || ms >= GIVE_UP)
      throw new DroverError(
        'etcd.remove',
        `the member of ${context.params.node} still exists after ${String(Math.round(ms / 1000))} s: ${waits}`,
      )
    await host.pause(EVERY)
  }
}

const MOST_LOOKS = 20

const verify: StepModule<'etcd.remove'>['verify'] = async (host, context) => {
  for (let looks = 0; looks < MOST_LOOKS; looks += 1) {
    const looked = await look(host, context)
    if (looked?.found.is === 'absent')
      return { voters: looked.members.filter(({ learner }) => !learner).length }
    await host.pause(EVERY)
  }
  throw new DroverError('etcd.remove', `the member list still shows ${context.params.node}`)
}

/**
 * Removes another server's etcd member if the remaining voters keep quorum. etcd itself checks that they are
 * connected.
 */
export const etcdRemove: StepModule<'etcd.remove'> = {
  kind: 'etcd.remove',
  check,
  note: async () => null,
  apply,
  verify,
  undo: 'irreversible',
}
