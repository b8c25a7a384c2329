import { rmSync } from 'node:fs'
import { isRetryableJoinError, classifyJoin } from '../../../etcd-model/join.ts'
import { joinFailedMessage, K3S_ETCD_LOG, joinWaitingMessage } from '../../../etcd-model/k3s-log-messages.ts'
import { peerUrl } from '../../../etcd-model/member.ts'
import { type ServerAccess, statusMessageOf, sendRequest } from '../agent/client.ts'
import { ExitError } from '../log.ts'
import { pause } from '../context.ts'
import { etcdApi, EtcdApiError } from './api.ts'
import { type EtcdStartOptions, etcdFolder, type LocalMember } from './config.ts'
import { type ListedMember, parseDbInfo } from './members.ts'

/** A join failure that the server logs and then retries. */
class RetryableJoinError extends Error {
  override readonly name = 'Waiting'
}

const ipOf = ({ peerUrls: [url = ''] }: ListedMember): string => (url === '' ? '' : new URL(url).hostname)

async function fetchMembers(access: ServerAccess): Promise<ListedMember[]> {
  const answer = await sendRequest(access, { path: '/db/info' }).catch((error: unknown) => {
    throw new RetryableJoinError(
      `Waiting to retrieve etcd cluster member list: ${error instanceof Error ? error.message : String(error)}`,
    )
  })
  if (answer.status !== 200)
    throw new RetryableJoinError(
      `Waiting to retrieve etcd cluster member list: failed to get member list from server: ${statusMessageOf(answer)}`,
    )
  return parseDbInfo(answer.body)
}

/** Asks the first reachable voter to add this server as a learner. */
async function addLearner({ context, ip }: LocalMember, members: readonly ListedMember[]): Promise<void> {
  let last: unknown = new Error('no member can be reached')
  for (const url of members.filter((member) => !member.isLearner).flatMap((member) => member.clientUrls)) {
    const api = etcdApi(context, url)
    try {
      await api.call('/v3/cluster/member/add', { peerURLs: [peerUrl(ip)], isLearner: true })
      return
    } catch (error) {
      last = error
      if (error instanceof EtcdApiError) break
    } finally {
      api.close()
    }
  }
  const text = last instanceof Error ? last.message : String(last)
  if (!(last instanceof EtcdApiError)) throw new RetryableJoinError(`Retrying etcd cluster join: ${text}`)
  throw isRetryableJoinError(text) ? new RetryableJoinError(joinWaitingMessage(text)) : last
}

/**
 * Makes one attempt to join the etcd cluster. @throws RetryableJoinError, or another error that ends the
 * process
 */
async function attempt(self: LocalMember, access: ServerAccess): Promise<EtcdStartOptions> {
  const { context, name, ip } = self
  const members = await fetchMembers(access)
  const named = members.map((member) =>
    member.name === '' && ipOf(member) === ip ? { ...member, name } : member,
  )
  const cluster = named.map((member) => `${member.name}=${member.peerUrls[0] ?? ''}`)
  const outcome = classifyJoin(
    members.map((member) => ({ name: member.name, ip: ipOf(member) })),
    { node: context.node, name, ip },
  )
  if (outcome === 'duplicate') {
    rmSync(`${etcdFolder(context)}/name`, { force: true })
    throw new Error(K3S_ETCD_LOG.duplicate)
  }
  if (outcome === 'member') {
    context.log('info', `Starting etcd to join cluster with members [${cluster.join(' ')}]`)
    return { cluster, state: 'existing' }
  }
  context.log('info', `Adding member ${name}=${peerUrl(ip)} to etcd cluster [${cluster.join(' ')}]`)
  await addLearner(self, named)
  context.note({ event: 'member-added', name })
  return { cluster: [...cluster, `${name}=${peerUrl(ip)}`], state: 'existing' }
}

/**
 * Joins a cluster through one of its servers, retrying every second until it is added as a learner. etcd
 * allows one learner at a time.
 *
 * @throws ExitError with code 0 if retrying can't help, such as for a duplicate node name
 */
export async function joinCluster(self: LocalMember, access: ServerAccess): Promise<EtcdStartOptions> {
  const { context } = self
  while (!context.stopping.aborted) {
    try {
      return await attempt(self, access)
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error)
      if (!(error instanceof RetryableJoinError)) {
        context.log('error', `Shutdown request received: "${joinFailedMessage(text)}"`)
        throw new ExitError(0)
      }
      context.log('info', text)
    }
    await pause(context, 1000)
  }
  throw new ExitError(0)
}
