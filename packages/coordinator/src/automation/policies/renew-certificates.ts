import { type HostId, createMessage } from '@drover/protocol'
import { isMaintenanceWindowOpen } from '../../core/planner/upgrade/maintenance-window.ts'
import { formatUtcDate } from '../../system/format-date.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readCompletedRequests } from '../../store/requests.ts'
import { certificatesNearExpiry } from '../../health/expiring-certificates.ts'
import { isHostOnline } from '../../fleet/state/queries.ts'
import { planAndAutoApprove, type PolicyDeps } from './auto-approve.ts'
import { planRotation } from '../../clusters/plan-rotation.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'

/** The approver recorded for automatic renewals, which the spec's upgrade window authorizes. */
const APPROVER = 'upgrade.window in the spec'
/**
 * The minimum time between renewals. Hosts report their certificates only occasionally, so an old report
 * could otherwise trigger a second renewal.
 */
const MIN_RENEWAL_INTERVAL_MS = 30 * 86_400_000

/** Returns the earliest certificate expiry among the online hosts if it is soon, otherwise null. */
const earliestExpiry = ({ state, now }: PolicyDeps, cluster: ClusterRow): number | null => {
  const isOnline = (id: HostId): boolean => {
    const host = state.hosts.get(id)
    return host !== undefined && isHostOnline(state, host)
  }
  return certificatesNearExpiry(state, cluster, now()).own.find(({ id }) => isOnline(id))?.at ?? null
}

/** Whether the cluster's certificates expire soon, its upgrade window is open, and it has no unfinished run. */
export const isCertificateRenewalDue = (context: PolicyDeps, cluster: ClusterRow): boolean =>
  isMaintenanceWindowOpen(cluster.spec, context.now()) &&
  mayGoAhead(context.state, cluster.name, 'routine-change') &&
  earliestExpiry(context, cluster) !== null

/** Renews the k3s certificates before they expire, because k3s itself only does so when it starts. */
export const renewCertificates = async (context: PolicyDeps, cluster: ClusterRow): Promise<void> => {
  const { db, now } = context
  const expiresAt = earliestExpiry(context, cluster)
  const recentRotations = await readCompletedRequests(db, {
    cluster: cluster.name,
    kind: 'rotate',
    since: now() - MIN_RENEWAL_INTERVAL_MS,
  })
  if (
    expiresAt === null ||
    recentRotations.some(({ params }) => 'what' in params && params.what === 'certificates')
  )
    return
  const args = { cluster: cluster.name, date: formatUtcDate(expiresAt) }
  await planAndAutoApprove(context, cluster, {
    task: 'renew-certificates',
    kind: 'rotate',
    by: APPROVER,
    startedMessage: createMessage('renewal.begun', args),
    blockedMessage: (why) => createMessage('renewal.blocked', { ...args, why }),
    plan: () => planRotation(context, cluster, { what: 'certificates', by: APPROVER, inWindow: true }),
  })
}
