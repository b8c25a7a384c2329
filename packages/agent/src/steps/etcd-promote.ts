import { DroverError } from '@drover/protocol'
import { type Found, findMember } from '../core/k3s/find-member.ts'
import { notVoting } from '../core/k3s/not-voting.ts'
import { etcdWords } from '../core/parse/etcd-gateway.ts'
import { readEtcd } from '../facts/readers/etcd.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { heldClaim } from './pieces/against-claim.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'etcd.promote'>

const SILENT = { is: 'absent', said: "etcd on this host isn't listing its members" } as const

const look = async (host: HostReader, { params }: Context): Promise<Found> => {
  const members = await host.etcd.members()
  return members === null ? SILENT : findMember(members, params)
}

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const claim = await heldClaim(host, context.params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  const found = await look(host, context)
  if (found.is === 'voter') return { is: 'satisfied', said: `member ${found.id} is a voter` }
  if (found.is === 'ambiguous') return blocked('etcd.promote', found.said)
  const own = notVoting(await readEtcd(host))
  if (own !== null) return blocked('etcd.promote', `this host can't promote: ${own}`)
  return { is: 'needed', said: found.is === 'learner' ? `member ${found.id} is a learner` : found.said }
}

/** Slightly longer than the time that k3s itself gives a learner to catch up. */
const GIVE_UP = 360_000
const EVERY = 100

/** The outcome of one promotion request: whether etcd accepted it, and a progress message. */
type Asked = { readonly taken: boolean; readonly waits: string }

/** Requests the promotion once. etcd itself refuses while the learner is behind. */
const promote = async (host: HostWriter, id: string): Promise<Asked> => {
  const answer = await host.etcd.promote(id)
  if (answer === null)
    return { taken: false, waits: `etcd isn't responding to the request to promote learner ${id}` }
  if (answer.status === 200)
    return { taken: true, waits: `learner ${id} has been promoted; waiting for the member list to show it` }
  const words = etcdWords(answer.body)
  const early = words.includes('in sync with leader')
  return {
    taken: false,
    waits: early
      ? `learner ${id} hasn't caught up with the leader yet`
      : `etcd isn't promoting learner ${id} yet: ${words}`,
  }
}

/**
 * A learner that its peers can't reach for this long won't catch up, and it blocks other servers from
 * joining.
 */
const LOST_AFTER = 60_000
const LISTEN_EVERY = 5_000

/**
 * Periodically checks that the learner is reachable. Throws for a stuck learner, so that it can be removed.
 */
const listener = (host: HostReader, context: Context): ((found: Found) => Promise<void>) => {
  let heardAt = context.elapsed()
  let askedAt = heardAt
  return async (found) => {
    const now = context.elapsed()
    if (found.is === 'learner' && now - askedAt < LISTEN_EVERY) return
    askedAt = now
    if (found.is !== 'learner' || (await host.etcd.hears(found.peer))) heardAt = now
    else if (now - heardAt >= LOST_AFTER)
      throw new DroverError(
        'etcd.promote',
        `learner ${found.id} of ${context.params.node} hasn't responded to its peers for ${String(Math.round((now - heardAt) / 1000))} s`,
      )
  }
}

/** Requests one promotion if the member is a learner. `id` is set once it is a voter. */
const tryOnce = async (host: HostWriter, found: Found): Promise<Asked & { readonly id: string | null }> => {
  if (found.is === 'voter') return { id: found.id, taken: false, waits: '' }
  if (found.is === 'ambiguous') throw new DroverError('etcd.promote', found.said)
  return {
    id: null,
    ...(found.is === 'learner' ? await promote(host, found.id) : { taken: false, waits: found.said }),
  }
}

const apply = async (host: HostWriter, context: Context): Promise<{ id: string; promoted: boolean }> => {
  const began = context.elapsed()
  const listen = listener(host, context)
  let promoted = false
  let before = ''
  for (;;) {
    const found = await look(host, context)
    await listen(found)
    const { id, taken, waits } = await tryOnce(host, found)
    if (id !== null) return { id, promoted }
    promoted ||= taken
    if (waits !== before) context.say(waits)
    before = waits
    const ms = context.elapsed() - began
    if (context.signal.aborted || ms >= GIVE_UP)
      throw new DroverError(
        'etcd.promote',
        `${context.params.node} didn't become a voter within ${String(Math.round(ms / 1000))} s: ${waits}`,
      )
    await host.pause(EVERY)
  }
}

const MOST_LOOKS = 20

const verify: StepModule<'etcd.promote'>['verify'] = async (host, { params }) => {
  for (let looks = 0; looks < MOST_LOOKS; looks += 1) {
    const members = (await host.etcd.members()) ?? []
    const found = findMember(members, params)
    if (found.is === 'voter')
      return { id: found.id, voters: members.filter((member) => !member.learner).length }
    await host.pause(500)
  }
  throw new DroverError('etcd.promote', `the member list doesn't show ${params.node} as a voter`)
}

/** Promotes the etcd learner of one joining server as soon as etcd allows it. A promotion can't be undone. */
export const etcdPromote: StepModule<'etcd.promote'> = {
  kind: 'etcd.promote',
  check,
  note: async () => null,
  apply,
  verify,
  undo: 'irreversible',
}
