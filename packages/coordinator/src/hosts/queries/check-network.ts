import { addAbortListener } from 'node:events'
import {
  type ClusterSpec,
  compareNames,
  createMessage,
  type Finding,
  firewallOf,
  type HostId,
  k3sUnitOf,
  NO_FIREWALL,
  type ResolvedConfig,
} from '@drover/protocol'
import { familyOf, podNetworkOf, splitCommaList } from '@drover/protocol/spec'
import { frontEndOf } from '../../core/planner/firewall/firewall-state.ts'
import { isProbeSampled, type ProbeEndpoint } from '../../core/paths/choose-paths.ts'
import { findNetworkPathProblems } from '../../core/paths/evaluate-paths.ts'
import { finding } from '../../core/planner/finding.ts'
import { externalAddressOf } from '../../core/planner/cluster-state/addresses.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { type NetworkCheckResult, networkChecksOf } from './network-checks.ts'
import { type PathProbeOptions, type PathProbeResults, probeNetworkPaths } from './probe-paths.ts'
import type { Context, QueryDeps } from '../../fleet/context.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { takesMessage } from '../../fleet/hub/index.ts'

/**
 * How long hosts may keep starting new probes. A check must finish within the client's 30 s timeout, and a
 * plan should be quick.
 */
const PROBE_WINDOW_MS = { check: 10_000, plan: 3_000 } as const

const externalOf = ({ inventory }: HostRow, ip: string | undefined): Pick<ProbeEndpoint, 'external'> => {
  if (ip === undefined) return {}
  const own = (inventory.sections.network?.nics ?? []).flatMap(({ addresses }) => addresses)
  return { external: { ip, isLocal: own.some((address) => address.ip === ip) } }
}

/**
 * Returns the hosts to probe at their first or second node address, servers first. Hosts that are leaving the
 * cluster are excluded.
 */
export const endpointsOf = (
  { state }: QueryDeps,
  resolved: ResolvedConfig,
  which: 'ip' | 'secondIp' = 'ip',
): readonly ProbeEndpoint[] => {
  const { roles, node, leaving = [] } = resolved
  const hasRemote = Object.values(node).some(({ remote }) => remote === true)
  return memberHostsOf(state, roles)
    .flatMap((host): ProbeEndpoint[] => {
      const { id, name } = host
      const role = roles[id]
      const { [which]: ip, iface = '', remote } = node[id] ?? {}
      if (role === undefined || ip === undefined || leaving.includes(id)) return []
      const family = which === 'ip' ? {} : { secondFamily: `IPv${familyOf(ip)}` as const }
      const external = hasRemote ? externalOf(host, externalAddressOf(resolved, id, ip)) : {}
      return [{ id, name, role, ip, iface, ...family, ...external, ...(remote && { remote }) }]
    })
    .toSorted((a, b) => compareNames(b.role, a.role) || compareNames(a.name, b.name))
}

const canProbe = ({ hub }: QueryDeps, id: HostId): boolean => {
  const session = hub().session(id)
  return session?.state === 'active' && takesMessage(session, 'paths.probe')
}

const factsOf = ({ state }: QueryDeps, id: HostId) => state.hosts.get(id)?.facts?.value.facts

const STARTING_REASONS: ReadonlySet<string | undefined> = new Set(['K3sNotUp', 'CheckPending', 'WarmingUp'])

/** Flannel starts after k3s. The host's own check knows for how long to wait, and then reports the fault. */
const isFlannelDue = (context: QueryDeps, id: HostId): boolean => {
  const facts = factsOf(context, id)
  return facts?.k3s?.state === 'active' && !STARTING_REASONS.has(facts.health?.podNetwork?.reason)
}

const findingsOfHost = (
  context: QueryDeps,
  spec: ClusterSpec,
  endpoint: ProbeEndpoint & Pick<PathProbeResults, 'listening'>,
): readonly Finding[] => {
  const { id, name: host, role, iface, listening } = endpoint
  const report = listening.get(id)
  if (report === undefined) return [finding('note', createMessage('finding.unprobed.silent', { host }), [id])]
  const isGone = !report.hasTunnel && podNetworkOf(spec).ports.length > 0 && isFlannelDue(context, id)
  return isGone
    ? [finding('fatal', createMessage('finding.tunnel-gone', { host, iface, unit: k3sUnitOf(role) }), [id])]
    : []
}

/**
 * Probes both IP families of a dual-stack cluster at once. The result's `listening` covers only the first
 * family.
 */
const probeAllFamilies = async (
  context: QueryDeps,
  resolved: ResolvedConfig,
  options: PathProbeOptions,
): Promise<PathProbeResults> => {
  const isDual = splitCommaList(options.spec.network.pods).length > 1
  const ends = isDual
    ? endpointsOf(context, resolved, 'secondIp').filter(({ id }) => canProbe(context, id))
    : []
  const [first, second] = await Promise.all([
    probeNetworkPaths(context, options),
    probeNetworkPaths(context, { ...options, ends }),
  ])
  return { ...first, probed: [...first.probed, ...second.probed] }
}

/** Has the hosts of a cluster probe each other, and caches the result in the state. */
export const checkNetwork = async (
  context: QueryDeps,
  { name, spec, resolved }: ClusterRow,
): Promise<NetworkCheckResult> => {
  const all = endpointsOf(context, resolved)
  const endpoints = all.filter(({ id }) => canProbe(context, id))
  const { probed, listening } = await probeAllFamilies(context, resolved, {
    spec,
    ends: endpoints,
    isWanted: () => true,
    withinMs: PROBE_WINDOW_MS.check,
  })
  const checked = {
    at: context.now(),
    hosts: endpoints.filter(({ id }) => listening.has(id)).map((endpoint) => endpoint.name),
    sampled: isProbeSampled(endpoints),
    paths: probed.map(({ path }) => path),
    findings: [
      ...findNetworkPathProblems(spec, probed),
      ...all.flatMap((endpoint) => findingsOfHost(context, spec, { ...endpoint, listening })),
    ],
  }
  if (context.state.clusters.has(name)) networkChecksOf(context.state).set(name, checked)
  return checked
}

/**
 * Finds blocked network paths that would keep a spec's new hosts from joining. It skips paths to hosts whose
 * firewall the run will configure, because those are tested when the new rules are applied.
 */
export const findBlockedJoins = async (
  context: QueryDeps,
  spec: ClusterSpec,
  resolved: ResolvedConfig,
): Promise<readonly Finding[]> => {
  const endpoints = endpointsOf(context, resolved).filter(({ id }) => canProbe(context, id))
  const isNew = ({ id }: ProbeEndpoint): boolean => factsOf(context, id)?.k3s?.wasActive !== true
  const isOpenedLater = ({ id }: ProbeEndpoint): boolean => {
    const firewall = factsOf(context, id)?.firewall ?? NO_FIREWALL
    const isMerged = frontEndOf(firewall) !== undefined && firewallOf(spec) !== undefined
    return firewall.active !== null || firewall.staged !== null || isMerged
  }
  if (endpoints.length < 2 || !endpoints.some(isNew)) return []
  const isWanted = (from: ProbeEndpoint, to: ProbeEndpoint): boolean =>
    (isNew(from) || isNew(to)) && !isOpenedLater(to)
  return findNetworkPathProblems(
    spec,
    (
      await probeAllFamilies(context, resolved, {
        spec,
        ends: endpoints,
        isWanted,
        withinMs: PROBE_WINDOW_MS.plan,
      })
    ).probed,
  )
}

/**
 * Delays before the next network check. Pod network routes need a moment after a run, and a fault is
 * rechecked soon so that `drover status` stops showing it once fixed. A healthy network is rechecked hourly,
 * because it can change outside Drover.
 */
const CHECK_DELAY_MS = { run: 20_000, fault: 60_000, well: 3_600_000 } as const

/** Whether a cluster's network paths should be probed now. */
export const isNetworkCheckDue = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  { name }: ClusterRow,
): boolean => {
  const run = state.runs.get(name)
  if (run === undefined || !mayGoAhead(state, name, 'network-check')) return false
  const changedAt = run.endedAt ?? run.startedAt
  if (now() - changedAt < CHECK_DELAY_MS.run) return false
  const last = networkChecksOf(state).get(name)
  if (last === undefined || last.at < changedAt) return true
  return (
    now() - last.at >=
    (last.findings.some(({ level }) => level !== 'note') ? CHECK_DELAY_MS.fault : CHECK_DELAY_MS.well)
  )
}

/**
 * Probes a cluster's network paths. The check is read-only and may wait long for hosts, so shutdown doesn't
 * wait for it.
 */
export const checkNetworkUntilAborted = (
  context: QueryDeps,
  cluster: ClusterRow,
  signal: AbortSignal,
): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const listener = addAbortListener(signal, resolve)
    checkNetwork(context, cluster)
      .finally(() => listener[Symbol.dispose]())
      .then(resolve, reject)
  })
