import { type Message, createMessage } from '@drover/protocol'
import type { Context } from '../../../fleet/context.ts'
import { memoizeByIdentity } from '../../../system/memoize.ts'
import type { ClusterRow } from '../../../store/clusters.ts'
import { hasSecret, secretId } from '../../../store/secrets.ts'
import {
  type NamedClusterConfig,
  type TokenHolder,
  hostsWithClusterTokens,
  withReportedRotations,
} from '../token-holders.ts'
import { tokenSecretName } from './order-secret.ts'
import { hostNameOf } from '../../../fleet/state/host-name.ts'
import { hasServerToken } from './cluster-tokens.ts'

type Deps = Pick<Context, 'db' | 'state' | 'keys'>

/**
 * Caches the token checks that passed, so that the reconcile loop doesn't read the database on every pass.
 * They stay valid because stored secrets are never lost.
 */
const passedFor = memoizeByIdentity((_cluster: ClusterRow) => new Set<string>())

const passesCachedCheck = async (
  cluster: ClusterRow,
  key: string,
  check: () => Promise<boolean>,
): Promise<boolean> => {
  const passed = passedFor(cluster)
  if (!passed.has(key) && (await check())) passed.add(key)
  return passed.has(key)
}

const hasRevisions = async (
  { db }: Deps,
  cluster: ClusterRow,
  { role, held }: TokenHolder,
): Promise<boolean> => {
  for (const kind of role === 'server' ? ['server-token', 'agent-token'] : ['agent-token']) {
    const id = secretId(cluster.name, tokenSecretName(kind, held[kind] ?? 0))
    if (!(await passesCachedCheck(cluster, id, () => hasSecret(db, id)))) return false
  }
  // Check that the host has no newer rotation than the config. The server token is ignored, because a
  // snapshot restore can legitimately take the config back to an older one.
  return withReportedRotations(cluster.resolved, [{ ...held, 'server-token': 0 }]) === cluster.resolved
}

/**
 * Whether the coordinator has the server token of a host's newest snapshot. It compares token fingerprints,
 * which Drover agents of every version report. Revision numbers aren't enough, because a restored database
 * may describe an earlier cluster with this name.
 */
const opensSnapshot = async (context: Deps, cluster: ClusterRow, { host }: TokenHolder): Promise<boolean> => {
  const { restore, tokenReads } = context.state.recovery
  if (restore === null || tokenReads.get(cluster.name)?.result === 'taken') return true
  const newest = host.facts?.value.facts.snapshots.find((one) => one.cluster === cluster.name && one.opens)
  return (
    newest === undefined ||
    passesCachedCheck(cluster, newest.token, () => hasServerToken(context, cluster.name, newest.token))
  )
}

/**
 * Returns the name of a host that has rejected the coordinator's token since the tokens were last read from a
 * server.
 */
const refusingHost = ({ state: fleet }: Deps, cluster: string): string | undefined => {
  const read = fleet.recovery.tokenReads.get(cluster)
  const since = read?.result === 'taken' ? read.at : -1
  for (const { kind, state, host } of fleet.orders.where('cluster', cluster)) {
    const isRefusal = kind === 'k3s.config' && state.kind === 'failed' && state.code === 'k3s.token'
    if (isRefusal && state.at > since) return fleet.hosts.get(host)?.name
  }
  return undefined
}

/**
 * Whether an adoption step is in progress. Tokens are expected to be missing then, because they arrive with
 * the result of the first such step.
 */
const isAdopting = ({ state }: Deps, cluster: string): boolean =>
  state.orders.where('cluster', cluster).some((order) => order.kind === 'k3s.adopt' && order.endedAt === null)

/** The name of a connected host that uses a token or key that the coordinator lacks; null if there is none. */
export const findHostWithUnknownToken = async (
  context: Deps,
  cluster: ClusterRow,
): Promise<string | null> => {
  if (isAdopting(context, cluster.name)) return null
  for (const holder of hostsWithClusterTokens(context.state, cluster).filter(({ isOnline }) => isOnline)) {
    const isKnown =
      (await hasRevisions(context, cluster, holder)) && (await opensSnapshot(context, cluster, holder))
    if (!isKnown) return holder.host.name
  }
  return refusingHost(context, cluster.name) ?? null
}

/**
 * Builds the message for a host whose token the coordinator lacks, including why that token can't be fetched
 * from a server yet.
 */
export const explainUnknownToken = ({ state }: Deps, named: NamedClusterConfig, host: string): Message => {
  const args = { host, cluster: named.name }
  const read = state.recovery.tokenReads.get(named.name)
  if (read === undefined || read.result === null || read.result === 'taken')
    return createMessage('finding.tokens-unknown', args)
  const server = hostNameOf(state, read.host)
  return createMessage('finding.tokens-unreadable', { ...args, server, message: read.result.error })
}
