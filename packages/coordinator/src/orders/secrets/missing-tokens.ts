import { type Message, createMessage } from '@drover/protocol'
import { serverTokenFingerprint } from '@drover/protocol/node'
import type { Context } from '../../context/context.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { hasSecret, readSecret, secretId } from '../../store/secrets.ts'
import {
  type NamedConfig,
  serverNeedingAgentUpdate,
  type TokenHolder,
  tokenHolders,
  withRotations,
} from '../../state/token-holders.ts'
import { storedTokenRevisions } from './cluster-tokens.ts'
import { tokenSecretName } from './order-secret.ts'

type Deps = Pick<Context, 'db' | 'state' | 'keys'>

/**
 * Caches the checks that passed, so that a round doesn't read the database. Stored secrets are never lost, so
 * they stay valid.
 */
const passedFor = memoizeByIdentity((_cluster: ClusterRow) => new Set<string>())

const passes = async (cluster: ClusterRow, key: string, check: () => Promise<boolean>): Promise<boolean> => {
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
    if (!(await passes(cluster, id, () => hasSecret(db, id)))) return false
  }
  // A snapshot restore goes back to an older server token, so a higher revision of that one proves nothing.
  return withRotations(cluster.settled, [{ ...held, 'server-token': 0 }]) === cluster.settled
}

const hasServerToken = async (context: Deps, cluster: string, fingerprint: string): Promise<boolean> => {
  for (const revision of await storedTokenRevisions(context, cluster, 'server-token')) {
    const id = secretId(cluster, tokenSecretName('server-token', revision))
    if (serverTokenFingerprint(await readSecret(context.db, id, context.keys.kek)) === fingerprint)
      return true
  }
  return false
}

/**
 * Revisions can match while the tokens differ, because the database backup may be of an earlier cluster with
 * this name. A server's newest snapshot carries its token's fingerprint, with Drover agents of every
 * version.
 */
const opensSnapshot = async (context: Deps, cluster: ClusterRow, { host }: TokenHolder): Promise<boolean> => {
  const { restore, tokenReads } = context.state.recovery
  if (restore === null || tokenReads.get(cluster.name)?.result === 'taken') return true
  const newest = host.facts?.value.facts.snapshots.find((one) => one.cluster === cluster.name && one.opens)
  return (
    newest === undefined ||
    passes(cluster, newest.token, () => hasServerToken(context, cluster.name, newest.token))
  )
}

/** A host whose Drover agent has refused the coordinator's token since the tokens were last read. */
const refusingHost = ({ state: fleet }: Deps, cluster: string): string | undefined => {
  const read = fleet.recovery.tokenReads.get(cluster)
  const since = read?.result === 'taken' ? read.at : -1
  for (const { kind, cluster: of, state, host } of fleet.orders.values()) {
    const isRefusal = kind === 'k3s.config' && state.kind === 'failed' && state.code === 'k3s.token'
    if (isRefusal && of === cluster && state.at > since) return fleet.hosts.get(host)?.name
  }
  return undefined
}

/** An adoption stores the tokens with the result of its first order. */
const isAdopting = ({ state }: Deps, cluster: string): boolean =>
  [...state.orders.values()].some(
    (order) => order.kind === 'k3s.adopt' && order.cluster === cluster && order.endedAt === null,
  )

/** The name of a connected host that uses a token or key that the coordinator lacks; null if there is none. */
export const findHostWithUnknownToken = async (
  context: Deps,
  cluster: ClusterRow,
): Promise<string | null> => {
  if (isAdopting(context, cluster.name)) return null
  for (const holder of tokenHolders(context.state, cluster).filter(({ isOnline }) => isOnline)) {
    const isKnown =
      (await hasRevisions(context, cluster, holder)) && (await opensSnapshot(context, cluster, holder))
    if (!isKnown) return holder.host.name
  }
  return refusingHost(context, cluster.name) ?? null
}

/**
 * Builds the message for a host that uses a token that the coordinator lacks, with the reason why it can't be
 * read yet.
 */
export const explainUnknownToken = ({ state }: Deps, named: NamedConfig, host: string): Message => {
  const args = { host, cluster: named.name }
  const outdated = serverNeedingAgentUpdate(tokenHolders(state, named))
  if (outdated !== undefined) return createMessage('finding.tokens-old-agent', { ...args, server: outdated })
  const read = state.recovery.tokenReads.get(named.name)
  if (read === undefined || read.result === null || read.result === 'taken')
    return createMessage('finding.tokens-unknown', args)
  const server = state.hosts.get(read.host)?.name ?? read.host
  return createMessage('finding.tokens-unreadable', { ...args, server, message: read.result.error })
}
