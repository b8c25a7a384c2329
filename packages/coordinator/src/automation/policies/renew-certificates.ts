import { createMessage, formatMessage, type HostId, type Time } from '@drover/protocol'
import { formatUtcDate } from '@drover/protocol/summary'
import { defragOf } from '../../clusters/etcd/defrag-state.ts'
import { buildPlannerInput } from '../../clusters/planner-input.ts'
import {
  decideRenewal,
  type LastRenewal,
  RENEW_BEFORE_MS,
  wantsCertificateRenewal,
} from '../../core/planner/rotation/renew-certificates.ts'
import { isMaintenanceWindowOpen } from '../../core/planner/upgrade/maintenance-window.ts'
import { commit } from '../../fleet/commit.ts'
import type { OrderDeps } from '../../fleet/context.ts'
import { clusterActivityOf, mayGoAhead } from '../../fleet/state/activity.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { hasNewNodeAddress } from '../../fleet/state/new-addresses.ts'
import { isHostOnline } from '../../fleet/state/queries.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import { certificatesNearExpiry } from '../../health/expiring-certificates.ts'
import { orderFailureOf } from '../../core/run/order.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readEndedStartsOutsideRuns } from '../../store/orders.ts'

const TASK = 'renew-certificates'

/** Returns when the certificates expire that may be renewed now, by host and earliest first. */
const dueExpiries = ({ state, now }: OrderDeps, cluster: ClusterRow): ReadonlyMap<HostId, Time> => {
  const { name, spec, resolved } = cluster
  const { own } = certificatesNearExpiry(state, cluster, now())
  if (own.length === 0 || !wantsCertificateRenewal(spec)) return new Map()
  // A scheduled run goes first, in the same window.
  const isInWindow = isMaintenanceWindowOpen(spec, now()) && clusterActivityOf(state, name) !== 'scheduled'
  // k3s can't start with an address that its host has lost.
  const canRestart = (id: HostId): boolean => {
    const host = state.hosts.get(id)
    return host !== undefined && isHostOnline(state, host) && !hasNewNodeAddress(resolved, host)
  }
  const due = own.filter(({ id, at }) => (isInWindow || at < now() + RENEW_BEFORE_MS) && canRestart(id))
  return new Map(due.map(({ id, at }) => [id, at]))
}

export const isCertificateRenewalDue = (context: OrderDeps, cluster: ClusterRow): boolean =>
  dueExpiries(context, cluster).size > 0 && defragOf(context.state, cluster)?.state !== 'running'

/** Certificates that are about to expire don't wait for an exclusive run that has stopped. */
export const mayRenew = (context: OrderDeps, cluster: ClusterRow): boolean => {
  const { state, now } = context
  const [earliest = Infinity] = dueExpiries(context, cluster).values()
  const isUrgent = earliest < now() + RENEW_BEFORE_MS
  return (
    mayGoAhead(state, cluster.name, 'needs-rest') && (isUrgent || mayGoAhead(state, cluster.name, 'upkeep'))
  )
}

/** Only a renewal starts k3s outside a run. */
const readLastRenewals = async (
  { db }: OrderDeps,
  cluster: string,
): Promise<ReadonlyMap<HostId, LastRenewal>> => {
  const orders = await readEndedStartsOutsideRuns(db, cluster)
  return new Map(
    orders.map(({ host, endedAt, state }) => [host, { at: endedAt ?? 0, failure: orderFailureOf(state) }]),
  )
}

const renewNextHost = async (context: OrderDeps, cluster: ClusterRow): Promise<void> => {
  const { state, now } = context
  const expiries = dueExpiries(context, cluster)
  const [earliest] = expiries.values()
  if (earliest === undefined || !mayRenew(context, cluster)) return
  const decision = decideRenewal(buildPlannerInput(context, cluster.name, cluster), {
    due: new Set(expiries.keys()),
    last: await readLastRenewals(context, cluster.name),
  })
  const about = { at: now(), cluster: cluster.name }
  if (decision.kind === 'blocked') {
    const why = formatMessage(decision.why)
    const said = createMessage('renewal.blocked', {
      cluster: cluster.name,
      date: formatUtcDate(earliest),
      why,
    })
    if (why !== policyFailure(state, TASK, cluster.name))
      await commit(context, { events: [{ ...about, said }] })
    throw new Error(why)
  }
  if (decision.kind === 'wait') return
  const { action } = decision
  const host = hostNameOf(state, action.host)
  const date = formatUtcDate(expiries.get(action.host) ?? earliest)
  const events = [{ ...about, host, said: createMessage('renewal.restarts', { host, date }) }]
  await submitOrder(context, action, {
    cluster,
    by: TASK,
    save: (changes) => commit(context, { ...changes, events }),
  })
}

/** Restarts k3s on the next host whose certificates expire soon. Throws the reason if none can be restarted. */
export const renewCertificates = (context: OrderDeps, { name }: ClusterRow): Promise<void> =>
  context.withLock(async () => {
    const cluster = context.state.clusters.get(name)
    if (cluster !== undefined && !isDbRestoreUnconfirmed(context.state)) await renewNextHost(context, cluster)
  })
