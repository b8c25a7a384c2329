import { existsSync, rmSync } from 'node:fs'
import { type Beginning, beginningOf } from '../../../etcd-model/begin.ts'
import { failedToBootstrap, K3S_SAYS } from '../../../etcd-model/k3s-says.ts'
import { peerUrl } from '../../../etcd-model/member.ts'
import { type Access, messageOf, send } from '../agent/client.ts'
import { fetchTrust } from '../agent/trust.ts'
import type { Options } from '../config/options.ts'
import { parseToken, tokenFrom } from '../config/token.ts'
import { loadBootstrap, reconcile, restoreToDisk } from '../datastore/bootstrap.ts'
import type { Datastore } from '../datastore/datastore.ts'
import { etcdStore } from '../datastore/etcd.ts'
import { etcdFolder, isEtcdBegun, keptName, type MemberSelf, resetFlag } from '../etcd/config.ts'
import { joinCluster } from '../etcd/join.ts'
import { hasTombstone, setRemovedAside } from '../etcd/removal.ts'
import { type EtcdServer, etcdServer } from '../etcd/server.ts'
import { storedBootstrap } from '../etcd/stored-bootstrap.ts'
import { Fatal } from '../log.ts'
import { ensurePki, type ClusterPki } from '../pki/cluster-pki.ts'
import type { World } from '../world.ts'
import { checkCriticalOptions } from './critical-options.ts'
import { openSqliteStore } from './sqlite-store.ts'
import type { Secrets } from './tokens.ts'

/**
 * A server's datastore and CAs after bootstrap. `fresh` is true if this server is the first to save the CAs.
 */
export type Begun = {
  readonly store: Datastore
  readonly pki: ClusterPki
  readonly etcd: EtcdServer | undefined
  readonly fresh: boolean
}

/** The inputs that are known before a server opens its datastore. */
export type Starting = {
  readonly world: World
  readonly options: Options
  readonly nodeIp: string
  readonly secrets: Secrets
}

const textOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

async function beginSqlite({ world, nodeIp, secrets }: Starting): Promise<Begun> {
  const store = await openSqliteStore(world)
  const outcome = secrets.given ? await loadBootstrap(world, store, secrets.server) : 'fresh'
  if (!secrets.given)
    world.log(
      'info',
      'Datastore connection validated successfully, proceeding with bootstrap data generation',
    )
  world.reached('datastore-made')
  return { store, pki: await ensurePki(world, nodeIp), etcd: undefined, fresh: outcome === 'fresh' }
}

const selfOf = ({ world, options, nodeIp }: Starting): MemberSelf => ({
  world,
  options,
  name: keptName(world),
  ip: nodeIp,
})

async function beginEtcd(
  from: Starting,
  make: (self: MemberSelf) => EtcdServer,
  fresh: boolean,
): Promise<Begun> {
  const pki = await ensurePki(from.world, from.nodeIp)
  const etcd = make(selfOf(from))
  return { store: etcdStore(etcd.api), pki, etcd, fresh }
}

const alone = (self: MemberSelf): string[] => [`${self.name}=${peerUrl(self.ip)}`]

/** Starts the first server of an etcd cluster. */
function beginCluster(from: Starting): Promise<Begun> {
  const { world } = from
  world.log('info', K3S_SAYS.creates)
  const make = (self: MemberSelf): EtcdServer =>
    etcdServer(self, async () => {
      world.log('info', 'Starting etcd for new cluster, cluster-reset=false')
      return { cluster: alone(self), state: 'new' }
    })
  return beginEtcd(from, make, true)
}

/**
 * Fetches the CAs from another server.
 * @throws Error with the k3s message
 */
async function fetchBootstrap(world: World, access: Access): Promise<void> {
  const answer = await send(access, { path: '/v1-k3s/server-bootstrap' })
  if (answer.status !== 200) throw new Error(messageOf(answer))
  restoreToDisk(world, answer.body)
}

async function accessOf({ world, options, secrets }: Starting, url: string): Promise<Access> {
  const ca = await fetchTrust(url, parseToken(tokenFrom(options, '') ?? ''), world.log)
  return { url, ca, basic: `server:${secrets.server}` }
}

/**
 * Starts an additional server, which fetches the CAs from the configured server and joins its etcd as a
 * learner.
 */
async function beginJoining(from: Starting, url: string): Promise<Begun> {
  const { world } = from
  const access = await accessOf(from, url).catch((error: unknown) => {
    throw new Fatal(
      failedToBootstrap(
        `failed to check if bootstrap data has been initialized: failed to validate token: ${textOf(error)}`,
      ),
    )
  })
  world.log('info', 'Managed etcd cluster not yet initialized')
  await fetchBootstrap(world, access).catch((error: unknown) => {
    throw error instanceof Fatal ? error : new Fatal(failedToBootstrap(textOf(error)))
  })
  await checkCriticalOptions(world, from.options, { ...access, basic: `node:${from.secrets.agent}` })
  return beginEtcd(from, (self) => etcdServer(self, () => joinCluster(self, access)), false)
}

function reconcileOwn(world: World, secrets: Secrets): void {
  try {
    reconcile(world, storedBootstrap(world), secrets.server)
  } catch (error) {
    throw error instanceof Fatal
      ? error
      : new Fatal(failedToBootstrap(`failed to reconcile with local datastore: ${textOf(error)}`))
  }
}

/**
 * Restores an existing member's bootstrap data from another server if one responds, or else from its own
 * data.
 */
async function reconcileAny(from: Starting, url: string): Promise<void> {
  const { world, secrets } = from
  world.log('info', 'Managed etcd cluster bootstrap already complete and initialized')
  // k3s logs nothing if the other server is unreachable or its CA doesn't match the token.
  const access = url === '' ? null : await accessOf(from, url).catch(() => null)
  const remote = access === null ? 'none' : await fetchBootstrap(world, access).catch(textOf)
  if (typeof remote === 'string') {
    if (access !== null) world.log('warning', `Unable to reconcile with remote datastore: ${remote}`)
    reconcileOwn(world, secrets)
    world.log('info', 'Successfully reconciled with local datastore')
  } else world.log('info', 'Successfully reconciled with remote datastore')
}

/** Starts a server that is already an etcd member. */
async function beginAgain(from: Starting, url: string): Promise<Begun> {
  const { world } = from
  await reconcileAny(from, url)
  rmSync(resetFlag(world), { force: true })
  const make = (self: MemberSelf): EtcdServer =>
    etcdServer(
      self,
      async () => {
        world.log('info', 'Starting etcd for existing cluster member')
        return { cluster: alone(self), state: 'existing' }
      },
      url === '' ? [] : [`https://${new URL(url).hostname}:2379`],
    )
  return beginEtcd(from, make, false)
}

const BEGIN: { readonly [B in Beginning]: (from: Starting, url: string) => Promise<Begun> } = {
  member: beginAgain,
  rejoin: async (from, url) => {
    await reconcileAny(from, url)
    setRemovedAside(from.world)
    return beginJoining(from, url)
  },
  refuse: async (from, url) => {
    await reconcileAny(from, url)
    throw new Fatal(`Error: preparing server: ${K3S_SAYS.cannotRejoin}`)
  },
  join: beginJoining,
  create: beginCluster,
  sqlite: beginSqlite,
}

/** Chooses the datastore as k3s does: first by what is on disk, then by the settings. */
export async function begin(from: Starting): Promise<Begun> {
  const { world, options } = from
  const url = (tokenFrom(options, '') ?? '') === '' ? '' : (options.one('server') ?? '')
  const how = beginningOf({
    begun: isEtcdBegun(world),
    tombstone: hasTombstone(world),
    joins: url !== '',
    inits: options.on('cluster-init'),
  })
  return BEGIN[how](from, url)
}

/** True if an earlier start left a datastore. */
export const hasDatastore = (world: World): boolean =>
  existsSync(`${world.paths.db}/state.db`) || existsSync(`${etcdFolder(world)}/member`)
