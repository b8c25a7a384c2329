// What a machine's Drover agent tells the coordinator, unasked or in answer to a query.
import type { Inventory, Json, ReportedFacts, ToCoordinatorBody } from '@drover/protocol'
import { textDigest } from '@drover/protocol'
import { factsMessageOf, scriptedInventoryOf } from '../coordinator/scripted-host.ts'
import {
  hasLostAddress,
  isActive,
  isApiUp,
  isCutOff,
  isLiveLearner,
  isOnEtcd,
  isServer,
  type K3sSite,
  works,
  memberIdOf,
  memberListOf,
} from './k3s-cluster.ts'
import { isK3sUnitRunning, type Machine } from './machine.ts'
import { crashing } from '../coordinator/use-health.ts'
import { FIRST_BAD_CHANGE, FIRST_LATE_CHANGE } from './specs.ts'
import { inspectVolume } from './volume.ts'

const failedChecksOf = (site: K3sSite, machine: Machine): ReportedFacts['health'] => {
  if (machine.startedChange >= FIRST_BAD_CHANGE)
    return { dns: { status: 'failed', reason: 'DNSNotAnswering', subject: '10.43.0.10' } }
  if (!isK3sUnitRunning(machine) || works(site, machine)) return {}
  if (isActive(site, machine)) return { endpoint: { status: 'failed', reason: 'ServersUnreachable' } }
  if (hasLostAddress(machine)) return { k3s: { status: 'failed', reason: 'NodeAddressMissing' } }
  if (site.k3s.badChanges.has(machine.startedChange))
    return { k3s: { status: 'failed', reason: 'InvalidConfig' } }
  if (!isServer(machine)) return { k3s: { status: 'failed', reason: 'ServerUnreachable' } }
  const isJoining = machine.facts.k3s?.wasActive !== true || site.k3s.learner?.name === machine.name
  return isApiUp(site) && !isCutOff(site.k3s, machine) && !isJoining
    ? { k3s: { status: 'failed', reason: 'MemberRemoved' } }
    : { k3s: { status: 'unknown', reason: 'WaitingForPeers' } }
}

export const hasBrokenLate = ({ startedChange, boots, changedInBoot }: Machine): boolean =>
  startedChange >= FIRST_LATE_CHANGE && startedChange < FIRST_BAD_CHANGE && boots > changedInBoot

const applicationsOf = (machine: Machine): ReportedFacts['applications'] => [
  ...(machine.hasBrokenWorkload ? [crashing('office/mail')] : []),
  ...(hasBrokenLate(machine) ? [crashing('shop/till')] : []),
]

const etcdFactsOf = (site: K3sSite, machine: Machine): Pick<ReportedFacts, 'etcd' | 'peers'> => {
  const isLearner = isLiveLearner(site, machine) && isApiUp(site)
  if (!isOnEtcd(machine) || !(isLearner || works(site, machine))) return { etcd: null, peers: null }
  const voting = site.machines
    .filter((one) => isOnEtcd(one) && works(site, one))
    .map(({ name, ip }) => memberIdOf(name, ip))
  const id = memberIdOf(machine.name, machine.ip)
  return {
    etcd: {
      id,
      member: isLearner ? 'learner' : 'voter',
      healthy: !isLearner,
      leader: voting[0] ?? null,
      raftIndex: site.k3s.writes,
      members: isLearner ? null : memberListOf(site.k3s),
    },
    peers: voting.filter((other) => other !== id),
  }
}

export const copiesFingerprintOf = ({ copies }: Machine): string | null =>
  copies.size === 0 ? null : textDigest([...copies.keys()].join()).slice(0, 16)

/** Returns a text that changes whenever the site's state changes a machine's facts. */
export const siteSignatureOf = (site: K3sSite): string =>
  JSON.stringify([
    site.k3s.nodes,
    [...site.k3s.members],
    site.k3s.learner,
    site.k3s.badChanges.size,
    site.machines.map((machine) => [
      works(site, machine),
      machine.hasComeUp,
      isLiveLearner(site, machine),
      machine.etcdRecord?.index,
      machine.applied?.id,
      machine.ip,
      machine.startedIp,
      machine.hasBrokenWorkload,
    ]),
  ])

export const factsOf = (site: K3sSite, machine: Machine): ToCoordinatorBody<'facts'> => {
  const { facts, snapshots, etcdRecord, applied } = machine
  const state = isActive(site, machine) ? 'active' : 'starting'
  const k3s = facts.k3s && isK3sUnitRunning(machine) ? ({ ...facts.k3s, state } as const) : facts.k3s
  const message = factsMessageOf({
    ...machine,
    // The simulated health checks never describe the time before a start.
    facts: { ...facts, k3s, drift: { ...facts.drift, start: 'old' } },
    health: failedChecksOf(site, machine),
    applications: works(site, machine) ? applicationsOf(machine) : undefined,
    stamp: (snapshot) => ({ ...snapshot, objects: 100, ...snapshots.get(snapshot.name) }),
  })
  const isServing = isServer(machine) && works(site, machine)
  return {
    ...message,
    facts: {
      ...message.facts,
      ...etcdFactsOf(site, machine),
      ...(etcdRecord && etcdRecord.incarnation === facts.claim?.incarnation && { etcdRecord }),
      ...(applied && { revision: applied.revision }),
      backupCopies: copiesFingerprintOf(machine),
    },
    cluster: message.cluster && { ready: isServing, nodes: isServing ? 1 : null },
  } as ToCoordinatorBody<'facts'>
}

export const inventoryOf = ({ k3s }: K3sSite, machine: Machine): Inventory => {
  const { hardware, network, state } = scriptedInventoryOf({
    ...machine,
    volumes: ['edge-2', k3s.volume.node].includes(machine.name) ? ['shop/data'] : [],
  }) as Required<Inventory>
  const at = machine.certificatesEndAt
  const certificates = { leaves: { 'agent/client-kubelet.crt': at }, authorities: {}, served: at }
  const via = machine.ip.replace(/\d+$/, '254')
  return {
    hardware,
    network: { ...network, defaultRoute: network.defaultRoute && { ...network.defaultRoute, via } },
    state: { ...state, certificates },
  }
}

/** These need no API. */
const HOST_REPORTS: Readonly<Record<string, Json>> = {
  'last-boot': { wasClean: false, endedAt: 0, distress: [] },
  listeners: { listeners: [{ proto: 'tcp', port: 22, program: 'sshd', kind: 'ssh' }], sshSources: null },
  'volume-folders': { missing: [] },
  'volume-size': { bytes: 100 },
}

const NONE = { count: 0, names: [] }

/** The cluster runs no workloads, so most inspections find nothing. */
const EMPTY_REPORTS: Readonly<Record<string, Json>> = {
  'claim-holders': { claims: [] },
  'crd-use': { crds: [] },
  'traefik-values': { isConfigured: false, dropped: [] },
  'deprecated-requests': { requests: [] },
  'helm-objects': { objects: [], omitted: 0, unread: [] },
  interruptions: { items: [], omitted: 0 },
  'displaced-pods': { items: [] },
  'served-ports': {
    ports: [
      { proto: 'tcp', port: 80 },
      { proto: 'tcp', port: 443 },
    ],
  },
  'running-jobs': { items: [], omitted: 0 },
  'node-workloads': { workloads: [], volumes: [], containers: [] },
  'late-workloads': { workloads: [], volumes: [] },
  'longhorn-risks': { total: 0, faulted: NONE, newer: NONE, rebuilt: NONE },
  'restored-workloads': { late: [], stranded: [] },
  workloads: { items: [], omitted: 0 },
}

/** CoreDNS has a pod for each Node, and that of a drained Node finds no other. */
const unreadyWorkloadsOf = ({ k3s }: K3sSite): string[] =>
  Object.values(k3s.nodes).some(({ cordoned }) => cordoned) ? ['Deployment kube-system/coredns'] : []

const hostLossOf = ({ k3s }: K3sSite): Json => ({
  notReady: Object.entries(k3s.nodes).flatMap(([name, { ready }]) => (ready ? [] : [name])),
  workloads: [],
  volumes: [],
  omitted: { workloads: 0, volumes: 0 },
})

export const inspect = (
  site: K3sSite,
  machine: Machine,
  [topic, params]: readonly [string, Json],
): Json | Error => {
  if (topic === 'etcd-log') return isOnEtcd(machine) ? { term: 2, index: machine.lastWrite } : null
  if (topic in HOST_REPORTS) return HOST_REPORTS[topic] ?? null
  if (!works(site, machine)) return new Error("the API doesn't answer")
  if (['claims', 'claim-pods'].includes(topic)) return inspectVolume(site.k3s.volume, machine, params)
  if (topic === 'unready-workloads') return { names: unreadyWorkloadsOf(site) }
  if (topic === 'node-labels') {
    const { node } = params as { readonly node: string }
    return node in site.k3s.nodes ? [...(site.k3s.ownLabels.get(node) ?? [])] : null
  }
  if (topic === 'namespace') return site.k3s.volume.isDeleted ? null : { createdAt: 0, isTerminating: false }
  if (topic === 'host-loss') return hostLossOf(site)
  return EMPTY_REPORTS[topic] ?? new Error(`${topic} isn't simulated`)
}
