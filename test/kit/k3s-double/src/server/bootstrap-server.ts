import { existsSync, rmSync } from 'node:fs'
import { type ServerStartMode, startModeOf } from '../../../etcd-model/start-mode.ts'
import { bootstrapFailedMessage, K3S_ETCD_LOG } from '../../../etcd-model/k3s-log-messages.ts'
import { peerUrl } from '../../../etcd-model/member.ts'
import { type ServerAccess, statusMessageOf, sendRequest } from '../agent/client.ts'
import { fetchClusterCa } from '../agent/trust.ts'
import type { K3sOptions } from '../config/options.ts'
import { parseToken, readConfiguredToken } from '../config/token.ts'
import { loadBootstrap, reconcileBootstrap, restoreBootstrapFiles } from '../datastore/bootstrap.ts'
import type { Datastore } from '../datastore/datastore.ts'
import { etcdStore } from '../datastore/etcd.ts'
import {
  etcdFolder,
  isEtcdInitialized,
  ensureMemberName,
  type LocalMember,
  clusterResetFlagPath,
} from '../etcd/config.ts'
import { joinCluster } from '../etcd/join.ts'
import { hasTombstone, backUpRemovedMemberData } from '../etcd/removal.ts'
import { type EtcdServer, etcdServer } from '../etcd/server.ts'
import { readStoredBootstrap } from '../etcd/stored-bootstrap.ts'
import { FatalError } from '../log.ts'
import { ensurePki, type ClusterPki } from '../pki/cluster-pki.ts'
import type { FakeK3sContext } from '../context.ts'
import { checkCriticalOptions } from './critical-options.ts'
import { openSqliteStore } from './sqlite-store.ts'
import type { ServerSecrets } from './tokens.ts'

/** A server's datastore and CAs after bootstrap. `fresh` is true if this server is the first to save the CAs. */
export type BootstrapResult = {
  readonly store: Datastore
  readonly pki: ClusterPki
  readonly etcd: EtcdServer | undefined
  readonly fresh: boolean
}

/** The inputs that are known before a server opens its datastore. */
export type BootstrapInput = {
  readonly context: FakeK3sContext
  readonly options: K3sOptions
  readonly nodeIp: string
  readonly secrets: ServerSecrets
}

const textOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

async function startOnSqlite({ context, nodeIp, secrets }: BootstrapInput): Promise<BootstrapResult> {
  const store = await openSqliteStore(context)
  const outcome = secrets.given ? await loadBootstrap(context, store, secrets.server) : 'fresh'
  if (!secrets.given)
    context.log(
      'info',
      'Datastore connection validated successfully, proceeding with bootstrap data generation',
    )
  context.reached('datastore-made')
  return { store, pki: await ensurePki(context, nodeIp), etcd: undefined, fresh: outcome === 'fresh' }
}

const selfOf = ({ context, options, nodeIp }: BootstrapInput): LocalMember => ({
  context,
  options,
  name: ensureMemberName(context),
  ip: nodeIp,
})

async function startOnEtcd(
  from: BootstrapInput,
  make: (self: LocalMember) => EtcdServer,
  fresh: boolean,
): Promise<BootstrapResult> {
  const pki = await ensurePki(from.context, from.nodeIp)
  const etcd = make(selfOf(from))
  return { store: etcdStore(etcd.api), pki, etcd, fresh }
}

const singleMemberCluster = (self: LocalMember): string[] => [`${self.name}=${peerUrl(self.ip)}`]

/** Starts the first server of an etcd cluster. */
function startNewCluster(from: BootstrapInput): Promise<BootstrapResult> {
  const { context } = from
  context.log('info', K3S_ETCD_LOG.creates)
  const make = (self: LocalMember): EtcdServer =>
    etcdServer(self, async () => {
      context.log('info', 'Starting etcd for new cluster, cluster-reset=false')
      return { cluster: singleMemberCluster(self), state: 'new' }
    })
  return startOnEtcd(from, make, true)
}

/**
 * Fetches the CAs from another server.
 *
 * @throws Error with the k3s message
 */
async function fetchBootstrap(context: FakeK3sContext, access: ServerAccess): Promise<void> {
  const answer = await sendRequest(access, { path: '/v1-k3s/server-bootstrap' })
  if (answer.status !== 200) throw new Error(statusMessageOf(answer))
  restoreBootstrapFiles(context, answer.body)
}

async function accessOf({ context, options, secrets }: BootstrapInput, url: string): Promise<ServerAccess> {
  const ca = await fetchClusterCa(url, parseToken(readConfiguredToken(options, '') ?? ''), context.log)
  return { url, ca, basic: `server:${secrets.server}` }
}

/**
 * Starts an additional server, which fetches the CAs from the configured server and joins its etcd as a
 * learner.
 */
async function startJoining(from: BootstrapInput, url: string): Promise<BootstrapResult> {
  const { context } = from
  const access = await accessOf(from, url).catch((error: unknown) => {
    throw new FatalError(
      bootstrapFailedMessage(
        `failed to check if bootstrap data has been initialized: failed to validate token: ${textOf(error)}`,
      ),
    )
  })
  context.log('info', 'Managed etcd cluster not yet initialized')
  await fetchBootstrap(context, access).catch((error: unknown) => {
    throw error instanceof FatalError ? error : new FatalError(bootstrapFailedMessage(textOf(error)))
  })
  await checkCriticalOptions(context, from.options, { ...access, basic: `node:${from.secrets.agent}` })
  return startOnEtcd(from, (self) => etcdServer(self, () => joinCluster(self, access)), false)
}

function reconcileOwn(context: FakeK3sContext, secrets: ServerSecrets): void {
  try {
    reconcileBootstrap(context, readStoredBootstrap(context), secrets.server)
  } catch (error) {
    throw error instanceof FatalError
      ? error
      : new FatalError(bootstrapFailedMessage(`failed to reconcile with local datastore: ${textOf(error)}`))
  }
}

/**
 * Restores an existing member's bootstrap data from another server if one responds, or else from its own
 * data.
 */
async function reconcileAny(from: BootstrapInput, url: string): Promise<void> {
  const { context, secrets } = from
  context.log('info', 'Managed etcd cluster bootstrap already complete and initialized')
  // k3s logs nothing if the other server is unreachable or its CA doesn't match the token.
  const access = url === '' ? null : await accessOf(from, url).catch(() => null)
  const remote = access === null ? 'none' : await fetchBootstrap(context, access).catch(textOf)
  if (typeof remote === 'string') {
    if (access !== null) context.log('warning', `Unable to reconcile with remote datastore: ${remote}`)
    reconcileOwn(context, secrets)
    context.log('info', 'Successfully reconciled with local datastore')
  } else context.log('info', 'Successfully reconciled with remote datastore')
}

/** Starts a server that is already an etcd member. */
async function startExistingMember(from: BootstrapInput, url: string): Promise<BootstrapResult> {
  const { context } = from
  await reconcileAny(from, url)
  rmSync(clusterResetFlagPath(context), { force: true })
  const make = (self: LocalMember): EtcdServer =>
    etcdServer(
      self,
      async () => {
        context.log('info', 'Starting etcd for existing cluster member')
        return { cluster: singleMemberCluster(self), state: 'existing' }
      },
      url === '' ? [] : [`https://${new URL(url).hostname}:2379`],
    )
  return startOnEtcd(from, make, false)
}

const START_BY_MODE: {
  readonly [B in ServerStartMode]: (from: BootstrapInput, url: string) => Promise<BootstrapResult>
} = {
  member: startExistingMember,
  rejoin: async (from, url) => {
    await reconcileAny(from, url)
    backUpRemovedMemberData(from.context)
    return startJoining(from, url)
  },
  refuse: async (from, url) => {
    await reconcileAny(from, url)
    throw new FatalError(`Error: preparing server: ${K3S_ETCD_LOG.cannotRejoin}`)
  },
  join: startJoining,
  create: startNewCluster,
  sqlite: startOnSqlite,
}

/** Chooses the datastore as k3s does: first by what is on disk, then by the settings. */
export async function bootstrapServer(from: BootstrapInput): Promise<BootstrapResult> {
  const { context, options } = from
  const url = (readConfiguredToken(options, '') ?? '') === '' ? '' : (options.one('server') ?? '')
  const mode = startModeOf({
    begun: isEtcdInitialized(context),
    tombstone: hasTombstone(context),
    joins: url !== '',
    inits: options.on('cluster-init'),
  })
  return START_BY_MODE[mode](from, url)
}

/** True if an earlier start left a datastore. */
export const hasDatastore = (context: FakeK3sContext): boolean =>
  existsSync(`${context.paths.db}/state.db`) || existsSync(`${etcdFolder(context)}/member`)
