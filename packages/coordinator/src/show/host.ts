import type { Host } from '@drover/protocol'
import { keyFingerprint } from '@drover/protocol/node'
import type { ClusterRow } from '../store/clusters.ts'
import { onceFor } from '../once-for.ts'
import type { HostRow, StoredFacts } from '../store/hosts.ts'
import { type SeenByServers, seenByServers, staleOf } from '../world/view.ts'
import { showFirewall } from './firewall.ts'
import { clusterOf, type HostLive, type World } from '../world/world.ts'

const UNSEEN: HostLive = { online: false, onlineAt: 0, clockOffsetMs: null }

/** A connected host's last-seen time advances in steps of this size from the start of its session. */
const SEEN_EVERY = 5_000

/**
 * Returns when a host was last seen (ms). Each host's value advances at a different time, because a thousand
 * changing at once would slow down the host list.
 */
export const lastSeenOf = (world: World, host: HostRow, now: number): number | null => {
  const live = world.live.get(host.id) ?? UNSEEN
  return live.online ? now - (Math.max(0, now - live.onlineAt) % SEEN_EVERY) : host.lastSeen
}

/** Builds a host's API response as of `now` (ms). */
export const showHost = (world: World, host: HostRow, now: number): Host => showHosts(world, now)(host)

/**
 * Returns a function that builds host responses as of `now` (ms), reading each cluster's Node reports only
 * once.
 */
export const showHosts = (world: World, now: number): ((host: HostRow) => Host) => {
  const seen = new Map<string, SeenByServers>()
  const nodeOf = (cluster: ClusterRow, host: HostRow): Host['node'] => {
    const sight = seen.get(cluster.name) ?? seenByServers(world, cluster)
    seen.set(cluster.name, sight)
    return sight.nodeOf(host) ?? null
  }
  return (host) => {
    const cluster = clusterOf(world, host.id)
    return {
      ...shown(world, host, now),
      cluster: cluster?.name ?? null,
      role: cluster?.settled.roles[host.id] ?? null,
      node: cluster === null ? null : nodeOf(cluster, host),
    }
  }
}

const shown = (world: World, host: HostRow, now: number): Omit<Host, 'cluster' | 'role' | 'node'> => {
  const live = world.live.get(host.id) ?? UNSEEN
  return {
    id: host.id,
    name: host.name,
    state: host.state,
    online: live.online,
    lastSeen: lastSeenOf(world, host, now),
    address: host.address,
    agentVersion: host.agentVersion,
    labels: { ...host.labels },
    enrolledAt: host.enrolledAt,
    fingerprint: fingerprintOf(host.publicKey),
    inventory: host.inventory.sections,
    clockOffsetMs: live.clockOffsetMs,
    seenAt: seenAtOf(host),
    stale: staleOf(host, now),
    findings: [...host.findings],
    ...(host.facts === null ? UNTOLD : toldBy(host.facts.value)),
  }
}

const seenAtOf = onceFor(({ inventory, facts }: HostRow): Host['seenAt'] => ({
  ...inventory.seenAt,
  ...(facts === null ? {} : { facts: facts.seenAt }),
}))

const fingerprintOf = onceFor(keyFingerprint)

type Told = Pick<Host, 'firewall' | 'etcd' | 'k3s'>

const UNTOLD: Told = { firewall: null, etcd: null, k3s: null }

/** Extracts a host's reported fields. The result is the same object while its report is unchanged. */
const toldBy = onceFor(({ facts: { firewall, etcd, k3s, binary } }: StoredFacts['value']): Told => ({
  firewall: showFirewall(firewall),
  etcd:
    etcd === null
      ? null
      : { id: etcd.id, member: etcd.member, healthy: etcd.healthy, leads: etcd.id === etcd.leader },
  k3s:
    k3s === null
      ? null
      : { state: k3s.state, version: binary === null ? null : binary.version, lastFatal: k3s.lastFatal },
}))
