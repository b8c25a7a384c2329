import { K3S_SAYS } from '../../../etcd-model/k3s-says.ts'
import { clientUrl } from '../../../etcd-model/member.ts'
import { loopbackOf } from '../kubelet/addresses.ts'
import { Ended, Fatal } from '../log.ts'
import { pause, type World } from '../world.ts'
import { type EtcdApi, etcdApi } from './api.ts'
import { type Beginning, type MemberSelf, writeEtcdConfig } from './config.ts'
import { openGateway } from './gateway.ts'
import { listMembers, readStatus } from './members.ts'
import { startEtcd } from './process.ts'
import { noteRemoval } from './removal.ts'

/** A server's local etcd member. */
export type EtcdServer = {
  readonly api: EtcdApi
  readonly self: MemberSelf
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
async function faultOf(world: World, api: EtcdApi): Promise<string | undefined> {
  const status = await readStatus(api).catch(() => undefined)
  if (status === undefined) return K3S_SAYS.silent
  if (status.isLearner) return K3S_SAYS.notPromoted
  const read = await api.call('/v3/kv/range', { key: 'AA==' }).catch((error: unknown) => error)
  if (read instanceof Error) return `Failed to test etcd connection: ${read.message}`
  world.log(
    'info',
    `Connected to etcd v${status.version} - datastore using ${status.used} of ${status.size} bytes`,
  )
  return undefined
}

async function untilVoter(world: World, api: EtcdApi): Promise<void> {
  while (!world.stopping.aborted) {
    const fault = await faultOf(world, api)
    if (fault === undefined) {
      world.log('info', 'Connection to etcd is ready')
      return
    }
    world.log('info', fault)
    await pause(world, world.settings.etcdTestMs)
  }
  throw new Ended(0)
}

const FRESH_MS = 1000
const PEERS_MS = 5000

function leadership(api: EtcdApi): () => Promise<boolean> {
  let known = { at: -FRESH_MS, leads: false }
  return async () => {
    if (performance.now() - known.at < FRESH_MS) return known.leads
    const status = await readStatus(api).catch(() => undefined)
    known = { at: performance.now(), leads: status !== undefined && status.leader === status.id }
    return known.leads
  }
}

/** Polls the other members' URLs every five seconds, so they are still known after the local member stops. */
function watchPeers(world: World, api: EtcdApi, ip: string): () => readonly string[] {
  let known: readonly string[] = []
  const keep = async (): Promise<void> => {
    while (!world.stopping.aborted) {
      const members = await listMembers(api).catch(() => [])
      const others = members
        .flatMap((member) => (member.isLearner ? [] : member.clientUrls))
        .filter((url) => new URL(url).hostname !== ip)
      if (members.length > 0) known = others
      await pause(world, PEERS_MS)
    }
  }
  void keep()
  return () => known
}

/**
 * Creates a member whose etcd runs as a child process and exits with this one. If etcd exits unexpectedly,
 * the known peers and the client URLs in `others` are asked whether the member was removed.
 */
export function etcdServer(
  self: MemberSelf,
  begin: () => Promise<Beginning>,
  others: readonly string[] = [],
): EtcdServer {
  const { world } = self
  const api = etcdApi(world, clientUrl(loopbackOf(self.ip)))
  const { promise: broken, reject } = Promise.withResolvers<never>()
  broken.catch(() => undefined)
  const up = async (): Promise<void> => {
    const etcd = startEtcd(world, writeEtcdConfig(self, await begin()))
    world.onStop(etcd.stop)
    const peers = watchPeers(world, api, self.ip)
    void etcd.ended.then(async (code) => {
      // A SIGTERM for the whole unit reaches etcd first.
      await pause(world, 500)
      const removed = await noteRemoval(world, self.name, [...peers(), ...others])
      if (!removed) reject(new Fatal(`etcd exited: ${code === null ? 'signal' : `exit status ${code}`}`))
    })
    await openGateway(loopbackOf(self.ip))
    await untilVoter(world, api)
  }
  return { api, self, up, broken, leads: leadership(api) }
}
