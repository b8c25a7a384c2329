import { type HostResponse, toLabelFields, isBelowFloor } from '@drover/protocol'
import { keyFingerprint } from '@drover/protocol/node'
import { replacedInOf } from '../../fleet/state/replaced-hosts.ts'
import { currentHostFindings } from '../../hosts/enrolment/duplicate-machines.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { HostRow, StoredFacts } from '../../store/hosts.ts'
import { confirmedNodeLookup, type NodeLookup } from '../../clusters/confirmed-node.ts'
import { isAbsenceExpected } from '../../hosts/sessions/expected-absence.ts'
import { staleSectionsOf } from '../../fleet/state/planner-view.ts'
import { observedClusterOf } from '../../fleet/state/observed-cluster.ts'
import { firewallView } from '../../health/status/ports.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { FleetState, HostConnection } from '../../fleet/state/fleet-state.ts'
import { poweredOffViewOf } from '../../fleet/state/host-power.ts'

/** A host's pending reboot and last OS update. Empty if its Drover agent is below the floor. */
const osUpdatesView = (host: HostRow): Pick<HostResponse, 'rebootPending' | 'osUpdates'> => {
  if (host.facts === null || isBelowFloor(host)) return {}
  const { rebootPending, osUpdates } = host.facts.value.facts
  return rebootPending === undefined ? { osUpdates } : { rebootPending, osUpdates }
}

const NEVER_CONNECTED: HostConnection = { online: false, onlineAt: 0, clockOffsetMs: null }

/** A connected host's last-seen time advances in steps of this size from the start of its session. */
const LAST_SEEN_STEP_MS = 5_000

/**
 * Returns when a host was last seen (ms). For a connected host, the value advances every 5 s, counted from
 * when it connected. This staggers the hosts' updates, because a thousand changing at once would slow down
 * the host list.
 */
export const lastSeenOf = (state: FleetState, host: HostRow, now: number): number | null => {
  const live = state.live.get(host.id) ?? NEVER_CONNECTED
  return live.online ? now - (Math.max(0, now - live.onlineAt) % LAST_SEEN_STEP_MS) : host.lastSeen
}

/** Builds a host's API response as of `now` (ms). */
export const hostView = (state: FleetState, host: HostRow, now: number): HostResponse =>
  createHostViewBuilder(state, now)(host)

/**
 * Returns a function that builds host responses as of `now` (ms), reading each cluster's Node reports only
 * once.
 */
export const createHostViewBuilder = (state: FleetState, now: number): ((host: HostRow) => HostResponse) => {
  const seen = new Map<string, NodeLookup>()
  const nodeOf = (cluster: ClusterRow, host: HostRow): HostResponse['node'] => {
    const lookup = seen.getOrInsertComputed(cluster.name, () =>
      confirmedNodeLookup(state, cluster, observedClusterOf(state, cluster)),
    )
    return lookup(host) ?? null
  }
  return (host) => {
    const cluster = clusterOfHost(state, host.id)
    const replacedIn = replacedInOf(state, host)?.name
    return {
      ...baseView(state, host, now),
      ...(replacedIn === undefined ? {} : { replacedIn }),
      cluster: cluster?.name ?? null,
      role: cluster?.resolved.roles[host.id] ?? null,
      node: cluster === null ? null : nodeOf(cluster, host),
    }
  }
}

const baseView = (
  state: FleetState,
  host: HostRow,
  now: number,
): Omit<HostResponse, 'cluster' | 'role' | 'node'> => {
  const live = state.live.get(host.id) ?? NEVER_CONNECTED
  return {
    id: host.id,
    name: host.name,
    state: host.state,
    online: live.online,
    ...(isAbsenceExpected(state, host.id, now) ? { rebooting: true } : {}),
    ...poweredOffViewOf(state, host.id, now),
    lastSeen: lastSeenOf(state, host, now),
    address: host.address,
    agentVersion: host.agentVersion,
    ...toLabelFields(host.labels),
    enrolledAt: host.enrolledAt,
    fingerprint: fingerprintOf(host.publicKey),
    ...(host.admittedBy === undefined ? {} : { admittedBy: host.admittedBy }),
    inventory: host.inventory.sections,
    clockOffsetMs: live.clockOffsetMs,
    seenAt: seenAtOf(host),
    stale: staleSectionsOf(host, now),
    findings: currentHostFindings(state, host),
    ...osUpdatesView(host),
    ...(host.facts === null
      ? NO_REPORTED_FIELDS
      : (live.online ? reportedFieldsOf : lastingFieldsOf)(host.facts.value)),
  }
}

const seenAtOf = memoizeByIdentity(({ inventory, facts }: HostRow): HostResponse['seenAt'] => ({
  ...inventory.seenAt,
  ...(facts === null ? {} : { facts: facts.seenAt }),
}))

const fingerprintOf = memoizeByIdentity(keyFingerprint)

type ReportedFields = Pick<HostResponse, 'firewall' | 'etcd' | 'k3s'>

const NO_REPORTED_FIELDS: ReportedFields = { firewall: null, etcd: null, k3s: null }

/** Extracts a host's reported fields. The result is the same object while its report is unchanged. */
const reportedFieldsOf = memoizeByIdentity(
  ({ facts: { firewall, etcd, k3s, binary } }: StoredFacts['value']): ReportedFields => ({
    firewall: firewallView(firewall),
    etcd:
      etcd === null
        ? null
        : { id: etcd.id, member: etcd.member, healthy: etcd.healthy, leads: etcd.id === etcd.leader },
    k3s:
      k3s === null
        ? null
        : { state: k3s.state, version: binary === null ? null : binary.version, lastFatal: k3s.lastFatal },
  }),
)

/**
 * Extracts the reported fields that stay valid while a host is disconnected. The state of running services is
 * left out, because it may have changed since the last report.
 */
const lastingFieldsOf = memoizeByIdentity((value: StoredFacts['value']): ReportedFields => {
  const { firewall, k3s } = reportedFieldsOf(value)
  return { firewall, etcd: null, k3s: k3s && { ...k3s, state: 'unknown', lastFatal: null } }
})
