import { DroverError, k3sUnitOf } from '@drover/protocol'
import { type EtcdPeer, judgeRemoval, mayBeOwnMember, type RemovalVerdict } from '../../core/etcd/removal.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { hasServerToJoin } from '../../host/read/k3s-markers.ts'
import type { StepContext } from '../shared/step.ts'

type Context = StepContext<'k3s.start'>

/** Returns the name of the member whose data this host has. k3s writes the name before it asks to join. */
const readMemberName = async ({ files }: HostReader): Promise<string | null> => {
  const name = (await files.text(DATASTORE_PATHS.memberName))?.trim() ?? ''
  return name !== '' && (await files.has(DATASTORE_PATHS.member)) ? name : null
}

/**
 * Asks the etcd voters named in the order whether this server's member was removed. Also asks the voters in
 * their member lists, because more servers may have joined since the order was created.
 */
const askVoters = async (host: HostReader, { params }: Context, own: string): Promise<RemovalVerdict> => {
  const { voters = [] } = params
  const known = voters.map(({ name }) => name)
  const lists = new Map<string, readonly EtcdPeer[]>()
  const asked = new Set<string>()
  const ask = async ({ name, peer }: Pick<EtcdPeer, 'name' | 'peer'>): Promise<void> => {
    if (asked.has(peer) || mayBeOwnMember({ name }, own)) return
    asked.add(peer)
    const list = await host.etcd.membersOfPeer(peer)
    if (list !== null) lists.set(peer, list)
  }
  await Promise.all(voters.map(ask))
  await Promise.all(
    [...lists.values()]
      .flat()
      .filter(({ learner }) => !learner)
      .map(ask),
  )
  return judgeRemoval({ own, known, lists })
}

/** Returns the name of this server's etcd member if it was removed, and the server has another one to join. */
const findRemovedMember = async (host: HostReader, context: Context): Promise<string | null> => {
  const own = context.params.voters === undefined ? null : await readMemberName(host)
  if (own === null || !(await hasServerToJoin(host))) return null
  return (await askVoters(host, context, own)) === 'removed' ? own : null
}

/**
 * If the voters confirm that this server's etcd member was removed, stops k3s, makes its next start join as a
 * new member, and returns true. k3s writes the tombstone itself only if it notices the removal before etcd's
 * other errors. After a crash, either the tombstone exists or the voters confirm the removal again.
 */
export const prepareRejoinIfRemoved = async (host: HostWriter, context: Context): Promise<boolean> => {
  const removed = await findRemovedMember(host, context)
  if (removed === null) return false
  context.reportProgress('its etcd member was removed; k3s will keep the old data as a backup and join again')
  await host.units.stop(k3sUnitOf('server'))
  // Until it stopped, k3s may have found its own tombstone and joined as another member.
  if ((await readMemberName(host)) === removed) await host.files.write(DATASTORE_PATHS.tombstone, '', 0o600)
  return true
}

const POLLS_BETWEEN_CHECKS = 8

/**
 * Creates a check for each poll of a starting k3s, which throws once its member was removed. A learner that
 * was removed before it received the member list knows no peers, so k3s would wait forever.
 */
export const createRemovalWatch =
  (host: HostReader, context: Context): ((count: number) => Promise<void>) =>
  async (count) => {
    const isDue = count % POLLS_BETWEEN_CHECKS === POLLS_BETWEEN_CHECKS - 1
    // If the tombstone file exists, a slow k3s may just not have read it yet. If k3s wrote the tombstone
    // during this start, its log also shows the removal.
    if (!isDue || (await host.files.has(DATASTORE_PATHS.tombstone))) return
    if ((await findRemovedMember(host, context)) !== null)
      throw new DroverError('k3s.removed', 'its etcd member was removed while k3s was starting')
  }

const CONFIRMATION_POLLING = { intervalMs: 2_000, retries: 30 } as const

/**
 * Prepares for a retry and returns true if the start may have failed because this server's etcd member was
 * removed. If only k3s's log reports the removal, k3s is just stopped. In that case, either k3s has written
 * its own tombstone or the log line is from an earlier process.
 */
export const recoverFromRemoval = async (
  host: HostWriter,
  context: Context,
  error: unknown,
): Promise<boolean> => {
  const isLogged =
    error instanceof DroverError && error.code === 'k3s.removed' && (await hasServerToJoin(host))
  if (isLogged)
    await poll(host, { ...CONFIRMATION_POLLING, signal: context.signal }, async () => {
      const own = await readMemberName(host)
      if (own === null || (await host.files.has(DATASTORE_PATHS.tombstone))) return true
      return (await askVoters(host, context, own)) !== 'unknown'
    })
  if (await prepareRejoinIfRemoved(host, context)) return true
  if (isLogged) await host.units.stop(k3sUnitOf('server'))
  return isLogged
}
