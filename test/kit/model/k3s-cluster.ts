// What k3s and etcd do by themselves: who has a quorum, whose k3s comes up, and which Nodes are Ready.
import { FALLBACK_ROUTE, type ObservedNode, quorumOf } from '@drover/protocol'
import { isK3sUnitRunning, type Machine } from './machine.ts'
import { type ModelVolume, newVolume } from './volume.ts'
import { type EtcdRecord, isSameJson } from '@drover/protocol'

export type K3sCluster = {
  readonly nodes: Record<string, Omit<ObservedNode, 'name'>>
  /** The labels and taints that users have set, by Node. */
  readonly ownLabels: Map<string, readonly string[]>
  /** The address of each etcd member, by host name. Empty on SQLite. */
  readonly members: Map<string, string>
  incarnation: number
  /** Counts the writes that the API has acknowledged. */
  writes: number
  /** That count at the last restore of a snapshot. */
  restoredAt?: number
  readonly volume: ModelVolume
  /** When a host last finished each kind of transfer. */
  readonly backedUpAt: Record<string, number>
  /** What fails on all its machines. `new-releases` are the downloads of a k3s that none of them runs. */
  readonly obstacles: Set<'downloads' | 'new-releases' | 'drains'>
  /** The changes with which k3s doesn't come up. */
  readonly badChanges: Set<number>
}

export const emptyK3sCluster = (): K3sCluster => ({
  nodes: {},
  ownLabels: new Map(),
  members: new Map(),
  incarnation: 1,
  writes: 0,
  volume: newVolume(),
  backedUpAt: {},
  obstacles: new Set(),
  badChanges: new Set(),
})

/** A cluster with the machines of its site. */
export type K3sSite = { readonly k3s: K3sCluster; readonly machines: readonly Machine[] }

export const isServer = ({ facts }: Machine): boolean => facts.k3s?.role === 'server'
export const isOnEtcd = ({ facts }: Machine): boolean => facts.k3s?.datastore === 'etcd'
export const hasLostAddress = (machine: Machine): boolean =>
  isK3sUnitRunning(machine) && ![machine.ip, FALLBACK_ROUTE.ip].includes(machine.startedIp ?? '')

/** The only server needs no other machine. */
export const isCutOff = ({ members }: K3sCluster, machine: Machine): boolean =>
  machine.isPartitioned && (!isServer(machine) || [...members.keys()].some((name) => name !== machine.name))

/** A plan that abandons a restore gives the hosts its higher number, but leaves their data as it is. */
export const hasClusterData = (k3s: K3sCluster, { facts }: Machine): boolean =>
  (facts.k3s?.incarnation ?? 0) >= k3s.incarnation

const canTakePart = ({ k3s }: K3sSite, machine: Machine): boolean =>
  isK3sUnitRunning(machine) &&
  !hasLostAddress(machine) &&
  !k3s.badChanges.has(machine.startedChange) &&
  hasClusterData(k3s, machine) &&
  !isCutOff(k3s, machine)

const isLiveMember = (site: K3sSite, machine: Machine): boolean =>
  canTakePart(site, machine) && isOnEtcd(machine) && site.k3s.members.get(machine.name) === machine.ip

export const isApiUp = (site: K3sSite): boolean =>
  site.k3s.members.size === 0
    ? site.machines.some((machine) => isServer(machine) && canTakePart(site, machine))
    : site.machines.filter((machine) => isLiveMember(site, machine)).length >= quorumOf(site.k3s.members.size)

/** Whether a machine's k3s is up, and part of a cluster whose API answers. */
export const works = (site: K3sSite, machine: Machine): boolean =>
  (isOnEtcd(machine) ? isLiveMember(site, machine) : canTakePart(site, machine)) && isApiUp(site)

/** A k3s agent that has come up stays active when it loses its servers. */
export const isActive = (site: K3sSite, machine: Machine): boolean =>
  works(site, machine) || (!isServer(machine) && machine.hasComeUp)

/** k3s exits without its address, and a server also without a quorum. systemd then starts it again. */
export const keepsExiting = (site: K3sSite, machine: Machine): boolean =>
  isK3sUnitRunning(machine) && !isActive(site, machine) && (isServer(machine) || hasLostAddress(machine))

/** Adds a starting server to etcd, if it founds the cluster or the others have a quorum. */
export const joinEtcd = (site: K3sSite, machine: Machine): void => {
  const { members } = site.k3s
  if (!isOnEtcd(machine) || !canTakePart(site, machine) || members.has(machine.name)) return
  if (members.size === 0 || isApiUp(site)) members.set(machine.name, machine.ip)
}

const recordWork = (machine: Machine, writes: number): void => {
  machine.hasComeUp = true
  machine.lastWrite = writes
  machine.lastWorkingIp = machine.ip
  if (machine.facts.k3s?.current === true) machine.lastWorking = machine.facts
}

/** A member that joins at an address which another has had gets an ID of its own. */
export const memberIdOf = (name: string, ip: string): string => `${ip}${name}`.replaceAll(/\D/g, '')

export const memberListOf = ({ members }: K3sCluster): EtcdRecord['members'] =>
  [...members].map(([name, ip]) => ({
    id: memberIdOf(name, ip),
    name: `${name}-00000001`,
    peer: `https://${ip}:2380`,
    learner: false,
  }))

const rememberMembers = (k3s: K3sCluster, machine: Machine): void => {
  const { name, ip, facts, etcdRecord } = machine
  const incarnation = facts.claim?.incarnation ?? 0
  const members = memberListOf(k3s)
  if (etcdRecord?.incarnation !== incarnation || !isSameJson(etcdRecord.members, members))
    machine.etcdRecord = { incarnation, index: k3s.writes, id: memberIdOf(name, ip), members }
}

/** Lets the cluster accept a write, and the kubelets report. Nothing changes while the API is down. */
export const advanceK3s = (site: K3sSite): void => {
  if (!isApiUp(site)) return
  const { k3s, machines } = site
  k3s.writes += 1
  for (const machine of machines) {
    const { name, ip, facts } = machine
    const node = k3s.nodes[name]
    if (!works(site, machine)) {
      if (node !== undefined) node.ready = false
      continue
    }
    // A kubelet registers its Node only when it starts.
    if (node !== undefined || !machine.hasComeUp)
      k3s.nodes[name] = {
        cordoned: false,
        given: [],
        ...node,
        ready: true,
        version: facts.k3s?.runs ?? '',
        ip,
      }
    recordWork(machine, k3s.writes)
    if (isOnEtcd(machine)) rememberMembers(k3s, machine)
  }
}
