// What k3s and etcd do by themselves: who has a quorum, whose k3s comes up, and which Nodes are Ready.
import { type EtcdRecord, FALLBACK_ROUTE, isSameJson, type ObservedNode } from '@drover/protocol'
import { decideLearnerAction, LEARNER_CHECK_INTERVAL_MS } from '../etcd-model/learners.ts'
import { memberName, peerUrl, quorumOf } from '../etcd-model/member.ts'
import {
  checkAddLearner,
  checkPromoteLearner,
  checkRemoveMember,
  type MemberSeenByLeader,
} from '../etcd-model/membership-changes.ts'
import { isK3sUnitRunning, type Machine } from './machine.ts'
import { type ModelVolume, newVolume } from './volume.ts'

export type K3sCluster = {
  readonly nodes: Record<string, Omit<ObservedNode, 'name'>>
  /** The labels and taints that users have set, by Node. */
  readonly ownLabels: Map<string, readonly string[]>
  /** The address of each of etcd's voters, by host name. Empty on SQLite. */
  readonly members: Map<string, string>
  /** etcd takes one learner at a time. */
  learner: { readonly name: string; readonly ip: string; readonly since: number } | null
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
  learner: null,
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
  (isOnEtcd(machine) ? isLiveMember(site, machine) : canTakePart(site, machine)) &&
  isApiUp(site) &&
  (isServer(machine) || reachesServer(site, machine))

const workingServersOf = (site: K3sSite): readonly Machine[] =>
  site.machines.filter((one) => isServer(one) && works(site, one))

/** A k3s agent tries the same addresses for ever, and reads a new URL only when it starts. */
const reachesServer = (site: K3sSite, { joinUrl, knownServers }: Machine): boolean =>
  workingServersOf(site).some(({ ip }) => joinUrl?.includes(`//${ip}:`) === true || knownServers.includes(ip))

/** A k3s agent that has come up stays active when it loses its servers. */
export const isActive = (site: K3sSite, machine: Machine): boolean =>
  works(site, machine) || (!isServer(machine) && machine.hasComeUp)

/** k3s exits without its address, and a server also without a quorum. systemd then starts it again. */
export const keepsExiting = (site: K3sSite, machine: Machine): boolean =>
  isK3sUnitRunning(machine) && !isActive(site, machine) && (isServer(machine) || hasLostAddress(machine))

export const isLiveLearner = (site: K3sSite, machine: Machine): boolean =>
  site.k3s.learner?.name === machine.name && site.k3s.learner.ip === machine.ip && canTakePart(site, machine)

/** Members are known by their hosts' names here. */
const membersSeenByLeader = (site: K3sSite): readonly MemberSeenByLeader[] => {
  const { members, learner } = site.k3s
  const seen = (name: string, isLive: typeof isLiveMember): MemberSeenByLeader => {
    const synced = site.machines.some((one) => one.name === name && isLive(site, one))
    return { id: name, name, learner: !members.has(name), synced, connectedMs: synced ? Infinity : null }
  }
  const voters = [...members.keys()].map((name) => seen(name, isLiveMember))
  return learner === null ? voters : [...voters, seen(learner.name, isLiveLearner)]
}

/** A starting server founds etcd, or becomes its learner if etcd accepts one. */
export const joinEtcd = (site: K3sSite, machine: Machine, now: number): void => {
  const { k3s } = site
  const { name, ip } = machine
  if (!isOnEtcd(machine) || !canTakePart(site, machine) || k3s.members.has(name)) return
  if (k3s.members.size === 0) k3s.members.set(name, ip)
  else if (isApiUp(site) && checkAddLearner(membersSeenByLeader(site)) === null)
    k3s.learner = { name, ip, since: now }
}

export const promoteLearner = (site: K3sSite): void => {
  const { k3s } = site
  if (k3s.learner === null || checkPromoteLearner(membersSeenByLeader(site), k3s.learner.name) !== null)
    return
  k3s.members.set(k3s.learner.name, k3s.learner.ip)
  k3s.learner = null
}

/** Returns false if etcd refuses, because the others would have no quorum. */
export const removeMember = (site: K3sSite, name: string): boolean => {
  const { k3s } = site
  if (k3s.members.has(name) && checkRemoveMember(membersSeenByLeader(site), name) !== null) return false
  if (k3s.learner?.name === name) k3s.learner = null
  k3s.members.delete(name)
  return true
}

/** k3s promotes a learner by itself, and removes one that has stalled. */
const superviseLearner = (site: K3sSite, now: number): void => {
  const { learner } = site.k3s
  if (learner === null || now - learner.since < LEARNER_CHECK_INTERVAL_MS) return
  const synced = site.machines.some((machine) => isLiveLearner(site, machine))
  const action = decideLearnerAction({ synced, stillMs: now - learner.since })
  if (action === 'promote') promoteLearner(site)
  if (action === 'remove') removeMember(site, learner.name)
}

const recordWork = (machine: Machine, writes: number): void => {
  machine.hasComeUp = true
  machine.lastWrite = writes
  machine.lastWorkingIp = machine.ip
  const { k3s } = machine.facts
  if (k3s?.wasActive === false) machine.facts = { ...machine.facts, k3s: { ...k3s, wasActive: true } }
  if (machine.facts.k3s?.current === true) machine.lastWorking = machine.facts
}

/** A member that joins at an address which another has had gets an ID of its own. */
export const memberIdOf = (name: string, ip: string): string => `${ip}${name}`.replaceAll(/\D/g, '')

export const memberListOf = ({ members, learner }: K3sCluster): EtcdRecord['members'] =>
  [...members, ...(learner === null ? [] : [[learner.name, learner.ip] as const])].map(([name, ip]) => ({
    id: memberIdOf(name, ip),
    name: memberName(name, 1),
    peer: peerUrl(ip),
    learner: !members.has(name),
  }))

const rememberMembers = (k3s: K3sCluster, machine: Machine): void => {
  const { name, ip, facts, etcdRecord } = machine
  const incarnation = facts.claim?.incarnation ?? 0
  const members = memberListOf(k3s)
  if (etcdRecord?.incarnation !== incarnation || !isSameJson(etcdRecord.members, members))
    machine.etcdRecord = { incarnation, index: k3s.writes, id: memberIdOf(name, ip), members }
}

/** Lets the cluster accept a write, and the kubelets report. Nothing changes while the API is down. */
export const advanceK3s = (site: K3sSite, now: number): void => {
  if (!isApiUp(site)) return
  superviseLearner(site, now)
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
    if (!isServer(machine)) machine.knownServers = workingServersOf(site).map((server) => server.ip)
  }
}
