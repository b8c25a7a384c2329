import { type Action, type Finding, createMessage } from '@drover/protocol'
import type { RoundDecision } from '../../core/reconciler/decide-round.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'
import {
  canReportTokens,
  type TokenHolder,
  hostsWithClusterTokens,
} from '../../hosts/orders/token-holders.ts'
import { awaitServers } from '../../failover/takeover/await-servers.ts'
import { explainUnknownToken, findHostWithUnknownToken } from '../../hosts/orders/secrets/missing-tokens.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'
import type { OrderDeps } from '../../fleet/context.ts'
import { finding } from '../../core/planner/finding.ts'

const RETRY_MS = { first: 15_000, max: 3_600_000 } as const
const WRITES_TOKENS: readonly Action['kind'][] = ['k3s.config', 'k3s.adopt', 'k3s.rotate']

const revisions = ({ held }: TokenHolder): number =>
  Object.values(held).reduce((sum, count) => sum + count, 0)

/**
 * Requests the tokens from a running server, starting with the one that has the newest tokens. After a
 * failure, the next server is tried.
 */
const requestTokens = async (context: OrderDeps, cluster: ClusterRow): Promise<void> => {
  const { state, now } = context
  const servers = hostsWithClusterTokens(state, cluster)
    .filter((holder) => canReportTokens(holder) && holder.isRunning)
    .toSorted((a, b) => revisions(b) - revisions(a))
  const { at = -Infinity, count = 0 } = state.recovery.tokenReads.get(cluster.name) ?? {}
  // Retry immediately on a server that has reconnected since the last attempt, because it may have been
  // fixed.
  const reconnected = servers.find(({ host }) => (state.live.get(host.id)?.onlineAt ?? 0) > at)
  const isDue = now() >= at + Math.min(RETRY_MS.max, RETRY_MS.first * 2 ** (count - 1))
  const host = (reconnected ?? (isDue ? servers[count % servers.length] : undefined))?.host
  if (host === undefined) return
  const params = { cluster: cluster.spec.cluster, incarnation: cluster.resolved.incarnation }
  const action = makeAction(
    ['tokens.read', host.id],
    params,
    createMessage('why.tokens.read', { host: host.name }),
  )
  const order = await submitOrder(context, action, { cluster, by: 'recovery' })
  state.recovery.tokenReads.set(cluster.name, {
    order,
    host: host.id,
    at: now(),
    count: count + 1,
    result: null,
  })
}

const withFinding = (decision: RoundDecision, message: Finding['said']): RoundDecision => ({
  ...decision,
  round: { ...decision.round, findings: [...decision.round.findings, finding('asks', message)] },
})

/**
 * While a database restore is unconfirmed and no run is open, sends only the steps that an operator
 * requested. Otherwise the reconciler could wipe a host that the old database lists as lost but that is a
 * member again.
 */
const restrictDuringHold = (decision: RoundDecision): RoundDecision =>
  withFinding(
    decision.run === null
      ? { ...decision, send: decision.send.filter(({ authority }) => authority?.kind === 'request') }
      : decision,
    createMessage('finding.restore-unconfirmed'),
  )

const CHANGES_NOTHING: readonly Action['kind'][] = ['kubeconfig.read', 'snapshot.take']

/**
 * Until most of a cluster's servers have accepted a recovered coordinator, sends only requested reads and
 * snapshots. An open run neither advances nor times out.
 */
const restrictDuringTakeover = (decision: RoundDecision, message: Finding['said']): RoundDecision => {
  const send = decision.send.filter(
    ({ kind, authority }) => authority?.kind === 'request' && CHANGES_NOTHING.includes(kind),
  )
  const waiting = decision.run === null ? decision.waiting : {}
  return withFinding({ ...decision, send, waiting, run: null, end: null }, message)
}

/**
 * Removes from the planner's decisions whatever is unsafe with an outdated database. If the hosts use k3s
 * tokens that the coordinator lacks, it requests them from a server, and makes a run that would write tokens
 * wait until they arrive.
 */
export const restrictStepsAfterDbRestore = async (
  context: OrderDeps,
  cluster: ClusterRow,
  decided: RoundDecision,
): Promise<RoundDecision> => {
  const held = isDbRestoreUnconfirmed(context.state) ? restrictDuringHold(decided) : decided
  const awaited = await awaitServers(context, cluster)
  const decision = awaited === null ? held : restrictDuringTakeover(held, awaited)
  const host = await findHostWithUnknownToken(context, cluster)
  if (host === null) return decision
  await requestTokens(context, cluster)
  const isSkipped =
    decision.round.actions.some(({ kind }) => WRITES_TOKENS.includes(kind)) && decision.run !== null
  return withFinding(
    isSkipped ? { ...decision, send: [], run: null, end: null } : decision,
    explainUnknownToken(context, cluster, host),
  )
}
