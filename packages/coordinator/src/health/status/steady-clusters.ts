// A cluster is steady while no run has touched it lately and all its hosts report on time. Its view and
// conditions then depend on what the hosts report, and not on when.
import { hash } from 'node:crypto'
import { type HostId, STALE_AFTER_MS, type Time } from '@drover/protocol'
import { type FleetState, isHostOnline } from '../../fleet/state/fleet-state.ts'
import { recheckIntervalOf } from '../../fleet/state/recheck-interval.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow, StoredFacts } from '../../store/hosts.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'

/** A run excuses faults for up to two minutes after its end. */
const AFTER_RUN_MS = 180_000
/** The limit of the condition ClockSynchronized is a multiple of this. */
const CLOCK_STEP_MS = 10_000

/** A digest of what a server says about the whole cluster. Views take that from the newest report. */
const opinionOf = memoizeByIdentity(({ cluster, facts: { etcd } }: StoredFacts['value']): string =>
  hash('sha256', JSON.stringify([cluster, etcd?.leader, etcd?.members]), 'base64'),
)

const isAtRest = (state: FleetState, { name }: ClusterRow, now: Time): boolean => {
  const run = state.runs.get(name)
  return run === undefined || now - (run.endedAt ?? now) >= AFTER_RUN_MS
}

const freshFactsOf = (state: FleetState, host: HostRow, now: Time): StoredFacts | null =>
  host.facts !== null && now - host.facts.seenAt <= STALE_AFTER_MS.host && isHostOnline(state, host)
    ? host.facts
    : null

const clockStepOf = ({ live }: FleetState, id: HostId): number | null => {
  const offset = live.get(id)?.clockOffsetMs ?? null
  return offset === null ? null : Math.trunc(offset / CLOCK_STEP_MS)
}

/**
 * Lists what a steady cluster's hosts contribute to its view and conditions, without the times of their
 * reports. Returns null if the cluster isn't steady at `now`, or the fleet is too small to need this.
 */
export const steadySourcesOf = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): readonly unknown[] | null => {
  if (recheckIntervalOf(state) === 0 || !isAtRest(state, cluster, now)) return null
  const { roles } = cluster.resolved
  const [sources, reports]: [unknown[], StoredFacts[]] = [[], []]
  for (const id of Object.keys(roles) as HostId[]) {
    const host = state.hosts.get(id)
    const facts = host === undefined ? null : freshFactsOf(state, host, now)
    if (host === undefined || facts === null) return null
    const { name, state: admission, labels, findings, capability, agentVersion, inventory } = host
    sources.push(name, admission, labels, findings, capability, agentVersion, inventory.sections)
    sources.push(facts.value, clockStepOf(state, id))
    if (roles[id] === 'server') reports.push(facts)
  }
  // The order of the reports changes this only while the servers disagree.
  for (const { value } of reports.toSorted((a, b) => b.seenAt - a.seenAt)) sources.push(opinionOf(value))
  return sources
}
