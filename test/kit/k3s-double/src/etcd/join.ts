import { rmSync } from 'node:fs'
import { isWaitedOut, joinBy } from '../../../etcd-model/join.ts'
import { failedToJoin, K3S_SAYS, waitsToJoin } from '../../../etcd-model/k3s-says.ts'
import { peerUrl } from '../../../etcd-model/member.ts'
import { type Access, messageOf, send } from '../agent/client.ts'
import { Ended } from '../log.ts'
import { pause } from '../world.ts'
import { etcdApi, EtcdRefusal } from './api.ts'
import { type Beginning, etcdFolder, type MemberSelf } from './config.ts'
import { type Member, readInfo } from './members.ts'

/** A join failure that the server logs and then retries. */
class Waiting extends Error {
  override readonly name = 'Waiting'
}

const ipOf = ({ peerUrls: [url = ''] }: Member): string => (url === '' ? '' : new URL(url).hostname)

async function membersBy(access: Access): Promise<Member[]> {
  const answer = await send(access, { path: '/db/info' }).catch((error: unknown) => {
    throw new Waiting(
      `Waiting to retrieve etcd cluster member list: ${error instanceof Error ? error.message : String(error)}`,
    )
  })
  if (answer.status !== 200)
    throw new Waiting(
      `Waiting to retrieve etcd cluster member list: failed to get member list from server: ${messageOf(answer)}`,
    )
  return readInfo(answer.body)
}

/** Asks the first reachable voter to add this server as a learner. */
async function addLearner({ world, ip }: MemberSelf, members: readonly Member[]): Promise<void> {
  let last: unknown = new Error('no member can be reached')
  for (const url of members.filter((member) => !member.isLearner).flatMap((member) => member.clientUrls)) {
    const api = etcdApi(world, url)
    try {
      await api.call('/v3/cluster/member/add', { peerURLs: [peerUrl(ip)], isLearner: true })
      return
    } catch (error) {
      last = error
      if (error instanceof EtcdRefusal) break
    } finally {
      api.close()
    }
  }
  const text = last instanceof Error ? last.message : String(last)
  if (!(last instanceof EtcdRefusal)) throw new Waiting(`Retrying etcd cluster join: ${text}`)
  throw isWaitedOut(text) ? new Waiting(waitsToJoin(text)) : last
}

/** @throws RetryableJoinError, or another error that ends the process */
async function attempt(self: MemberSelf, access: Access): Promise<Beginning> {
  const { world, name, ip } = self
  const members = await membersBy(access)
  const named = members.map((member) =>
    member.name === '' && ipOf(member) === ip ? { ...member, name } : member,
  )
  const cluster = named.map((member) => `${member.name}=${member.peerUrls[0] ?? ''}`)
  const how = joinBy(
    members.map((member) => ({ name: member.name, ip: ipOf(member) })),
    { node: world.node, name, ip },
  )
  if (how === 'duplicate') {
    rmSync(`${etcdFolder(world)}/name`, { force: true })
    throw new Error(K3S_SAYS.duplicate)
  }
  if (how === 'member') {
    world.log('info', `Starting etcd to join cluster with members [${cluster.join(' ')}]`)
    return { cluster, state: 'existing' }
  }
  world.log('info', `Adding member ${name}=${peerUrl(ip)} to etcd cluster [${cluster.join(' ')}]`)
  await addLearner(self, named)
  world.note({ event: 'member-added', name })
  return { cluster: [...cluster, `${name}=${peerUrl(ip)}`], state: 'existing' }
}

/**
 * Joins a cluster through one of its servers, retrying every second until it is added as a learner. etcd
 * allows one learner at a time.
 * @throws ExitError with code 0 if retrying can't help, such as for a duplicate node name
 */
export async function joinCluster(self: MemberSelf, access: Access): Promise<Beginning> {
  const { world } = self
  while (!world.stopping.aborted) {
    try {
      return await attempt(self, access)
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error)
      if (!(error instanceof Waiting)) {
        world.log('error', `Shutdown request received: "${failedToJoin(text)}"`)
        throw new Ended(0)
      }
      world.log('info', text)
    }
    await pause(world, 1000)
  }
  throw new Ended(0)
}
