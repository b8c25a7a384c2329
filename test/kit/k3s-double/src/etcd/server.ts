import { K3S_ETCD_LOG } from '../../../etcd-model/k3s-log-messages.ts'
import { clientUrl } from '../../../etcd-model/member.ts'
import { loopbackOf } from '../kubelet/addresses.ts'
import { ExitError, FatalError } from '../log.ts'
import { pause, type FakeK3sContext } from '../context.ts'
import { type EtcdApi, etcdApi } from './api.ts'
import { type EtcdStartOptions, type LocalMember, writeEtcdConfig } from './config.ts'
import { openGateway } from './gateway.ts'
import { listMembers, readMemberStatus } from './members.ts'
import { startEtcd } from './process.ts'
import { markIfRemoved } from './removal.ts'

/** A server's local etcd member. */
export type EtcdServer = {
  readonly api: EtcdApi
  readonly self: LocalMember
  /** Starts the member, and resolves once it is a voter with a leader. */
  readonly up: () => Promise<void>
  /** Rejects if etcd exits unexpectedly. */
  readonly broken: Promise<never>
  /** Whether the member is the leader. The result is cached for a second. */
  readonly leads: () => Promise<boolean>
}

/**
 * Returns the k3s log message for why the member isn't usable yet, or undefined if it is a voter and a quorum
 * read succeeds.
 */
async function faultOf(context: FakeK3sContext, api: EtcdApi): Promise<string | undefined> {
  const status = await readMemberStatus(api).catch(() => undefined)
  if (status === undefined) return K3S_ETCD_LOG.silent
  if (status.isLearner) return K3S_ETCD_LOG.notPromoted
  const read = await api.call('/v3/kv/range', { key: 'AA==' }).catch((error: unknown) => error)
  if (read instanceof Error) return `Failed to test etcd connection: ${read.message}`
  context.log(
    'info',
    `Connected to etcd v${status.version} - datastore using ${status.used} of ${status.size} bytes`,
  )
  return undefined
}

async function untilVoter(context: FakeK3sContext, api: EtcdApi): Promise<void> {
  while (!context.stopping.aborted) {
    const fault = await faultOf(context, api)
    if (fault === undefined) {
      context.log('info', 'Connection to etcd is ready')
      return
    }
    context.log('info', fault)
    await pause(context, context.settings.etcdTestMs)
  }
  throw new ExitError(0)
}

const LEADER_CACHE_MS = 1000
const PEER_POLL_MS = 5000

function leadership(api: EtcdApi): () => Promise<boolean> {
  let cached = { at: -LEADER_CACHE_MS, leads: false }
  return async () => {
    if (performance.now() - cached.at < LEADER_CACHE_MS) return cached.leads
    const status = await readMemberStatus(api).catch(() => undefined)
    cached = { at: performance.now(), leads: status !== undefined && status.leader === status.id }
    return cached.leads
  }
}

/** Polls the other members' URLs every five seconds, so they are still known after the local member stops. */
function watchPeers(context: FakeK3sContext, api: EtcdApi, ip: string): () => readonly string[] {
  let cached: readonly string[] = []
  const poll = async (): Promise<void> => {
    while (!context.stopping.aborted) {
      const members = await listMembers(api).catch(() => [])
      const others = members
        .flatMap((member) => (member.isLearner ? [] : member.clientUrls))
        .filter((url) => new URL(url).hostname !== ip)
      if (members.length > 0) cached = others
      await pause(context, PEER_POLL_MS)
    }
  }
  void poll()
  return () => cached
}

/**
 * Creates a member whose etcd runs as a child process and exits with this one. If etcd exits unexpectedly,
 * the known peers and the client URLs in `others` are asked whether the member was removed.
 */
export function etcdServer(
  self: LocalMember,
  begin: () => Promise<EtcdStartOptions>,
  others: readonly string[] = [],
): EtcdServer {
  const { context } = self
  const api = etcdApi(context, clientUrl(loopbackOf(self.ip)))
  const { promise: broken, reject } = Promise.withResolvers<never>()
  broken.catch(() => undefined)
  const up = async (): Promise<void> => {
    const etcd = startEtcd(context, writeEtcdConfig(self, await begin()))
    context.onStop(etcd.stop)
    const peers = watchPeers(context, api, self.ip)
    void etcd.ended.then(async (code) => {
      // Wait briefly before treating the exit as a failure, because a SIGTERM for the whole unit reaches etcd
      // before this process.
      await pause(context, 500)
      const removed = await markIfRemoved(context, self.name, [...peers(), ...others])
      if (!removed) reject(new FatalError(`etcd exited: ${code === null ? 'signal' : `exit status ${code}`}`))
    })
    await openGateway(loopbackOf(self.ip))
    await untilVoter(context, api)
  }
  return { api, self, up, broken, leads: leadership(api) }
}
