import { DroverError, ETCD_PORTS } from '@drover/protocol'
import {
  createEtcdReader,
  createHostFromSubsystems,
  type HostPollResult,
  type HostWriter,
  createKubeReader,
  type LoopbackResponse,
  type LoopbackRequest,
  type EtcdSnapshotRequest,
  type BaseHostWriter,
  createUnitActions,
  createWhich,
} from '@drover/agent'
import {
  memberChangeResponse,
  type GatewayMemberState,
  handleGatewayRequest,
  healthResponse,
} from '../etcd-model/gateway.ts'
import { peerUrl } from '../etcd-model/member.ts'
import { kubeletHealth, runK3sVersion } from '../host-model/k3s.ts'
import { diskWriter, type SimDisk, writeDiskText, diskReader, readDiskText } from './disk.ts'
import {
  canReachPeer,
  etcdLeaderOf,
  tryPromoteLearner,
  reachesLeader,
  storeAtPeer,
  tryRemoveMember,
} from './etcd.ts'
import { isApiReady } from './k3s.ts'
import { handleSimulatedApi, runSimulatedKubectl } from './kubectl.ts'
import { createSimUploads } from './net.ts'
import { startResetUnit, serializeSnapshot } from './reset.ts'
import { daemonReload, showUnit, runSystemctl } from './systemd.ts'
import type { SimTask } from './timeline.ts'
import { countCall, randomBetween, type SimMachine, type Simulation } from './simulation.ts'
import type { HostCallerProcess, SimHost } from './sim-host.ts'

const OK = { code: 0, stdout: '', stderr: '', timedOut: false } as const
type DatabaseCopy = Parameters<HostWriter['sqlite']['copy']>[0]
type Answer = LoopbackResponse | null

const keysIn = ({ stores }: Simulation, text: string | null): readonly string[] => {
  const store = stores.find(({ id }) => id === text)
  if (store === undefined) throw new DroverError('snapshot.damaged', 'it is no datastore')
  return store.objects
}

const copyDatabase = async (sim: Simulation, disk: SimDisk, { from, to }: DatabaseCopy): Promise<number> => {
  const keys = keysIn(sim, readDiskText(disk, from))
  await diskWriter(disk, sim.timeline.now).copy(from, to)
  return keys.length
}

/** An etcd snapshot contains the store as it was when the snapshot started. */
const copyEtcd = async (
  { state: sim, machine, caller }: SimHost,
  { to }: EtcdSnapshotRequest,
): Promise<number> => {
  const store = machine.k3s?.etcd?.store
  if (store === undefined) throw new DroverError('etcd.copy', "etcd on this host isn't responding")
  const text = serializeSnapshot(store)
  await sim.timeline.pause(caller.work, randomBetween(sim, 100, 2_000), caller.signal)
  writeDiskText(machine.disk, to, text)
  return text.length
}

/** Returns the state of a host's etcd member, or null if none is running. */
const gatewayStateOf = (sim: Simulation, machine: SimMachine): GatewayMemberState | null => {
  const etcd = machine.k3s?.etcd ?? null
  if (etcd === null) return null
  const leader = reachesLeader(sim, machine) ? etcdLeaderOf(sim, etcd.store) : null
  return {
    id: etcd.member,
    members: etcd.store.members,
    leader: leader?.id ?? null,
    keys: etcd.store.objects,
  }
}

const handleLoopback = (
  sim: Simulation,
  machine: SimMachine,
  { url, body = '' }: LoopbackRequest,
): Answer => {
  const { port, pathname } = new URL(url)
  const { k3s } = machine
  if (k3s === null) return null
  if (port === '10248') return kubeletHealth([...machine.units])
  if (port === '6443') return handleSimulatedApi(sim, machine, pathname)
  const member = gatewayStateOf(sim, machine)
  if (member === null) return null
  if (port === String(ETCD_PORTS.metrics)) return healthResponse(member.leader !== null)
  return port === String(ETCD_PORTS.gateway) ? handleGatewayRequest(member, pathname, body) : null
}

/** Membership changes go through raft, so they get no response if the host can't reach the leader. */
const change = (
  sim: Simulation,
  machine: SimMachine,
  of: { readonly how: typeof tryPromoteLearner; readonly id: string; readonly by: string | null },
): Answer => {
  const store = machine.k3s?.etcd?.store
  if (store === undefined || !reachesLeader(sim, machine)) return null
  return memberChangeResponse(of.how(sim, store, of) ?? store.members)
}

const isDead = ({ dead }: SimTask): boolean => dead

const never = <T>(): Promise<T> => new Promise(() => undefined)

type Call = (...args: readonly unknown[]) => Promise<unknown>

/** Wraps the host so that calls from a killed process never resolve and change nothing. */
const whileAlive = (
  sim: Simulation,
  parts: BaseHostWriter,
  { work, by }: HostCallerProcess,
): BaseHostWriter => {
  const through =
    (call: Call, name: string): Call =>
    async (...args) => {
      if (isDead(work)) return never()
      if (by !== null) countCall(sim, name)
      const result = await call(...args)
      return isDead(work) ? never() : result
    }
  const each = (calls: object, part = ''): object =>
    Object.fromEntries(
      Object.entries(calls).map(([name, call]) => [name, through(call as Call, `${part}.${name}`)]),
    )
  const { pause, ...rest } = parts
  const all = Object.entries(rest).map(([name, part]) => [name, each(part, name)])
  const host = { ...each({ pause }), ...Object.fromEntries(all) } as BaseHostWriter
  // The only call that isn't asynchronous.
  return { ...host, files: { ...host.files, binFolder: parts.files.binFolder } }
}

const notSimulated = async (): Promise<never> => {
  throw new DroverError('step.tool', 'not simulated')
}

/**
 * Creates the host interface that steps and the Drover agent's main process use, backed by a simulated
 * machine.
 */
export const createSimHost = ({ state: sim, machine, caller }: SimHost): HostWriter => {
  const { disk } = machine
  const { by } = caller
  const files = {
    ...diskReader(disk),
    ...diskWriter(disk, sim.timeline.now),
    binFolder: () => '/usr/local/bin' as const,
  }
  const loopback = async (request: LoopbackRequest): Promise<Answer> => handleLoopback(sim, machine, request)
  const parts: BaseHostWriter = {
    files,
    units: {
      state: async (name) => showUnit(machine, name),
      log: async (name, after) => {
        const all = (machine.units.get(name as 'k3s') ?? machine.transient.get(name)?.unit)?.log ?? []
        return { lines: all.slice(after === '' ? -50 : Number(after)), cursor: String(all.length) }
      },
      ...createUnitActions(async (verb, name) => runSystemctl(sim, machine, { verb, name, by })),
      reload: async () => daemonReload(machine),
      run: async () => OK,
    },
    tools: {
      has: async () => true,
      read: async (tool) =>
        tool === 'nft' ? { ...OK, code: 1, stderr: 'Error: No such file or directory' } : OK,
      which: createWhich(files),
      runVersion: async (path) => runK3sVersion(readDiskText(disk, path)),
      change: async (tool, args) => {
        if (tool === 'systemd-run' && args.includes('--cluster-reset'))
          startResetUnit(sim, machine, { args, by })
        return OK
      },
    },
    kernel: {
      processes: async () => [],
      mounts: async () => ['/'],
      kill: async () => undefined,
      setSysctl: notSimulated,
    },
    sqlite: {
      objects: async () => [],
      replaceObjects: () => Promise.reject(new Error('a simulated datastore has no objects')),
      objectKeys: async (path) => keysIn(sim, readDiskText(disk, path)),
      copy: (wanted) => copyDatabase(sim, disk, wanted),
    },
    etcd: {
      ...createEtcdReader(loopback),
      canReachPeer: async (peer) => canReachPeer(sim, machine, peer),
      membersOfPeer: async (peer) =>
        storeAtPeer(sim, machine, peer)?.members.map(({ name, ip, learner }) => ({
          name,
          peer: peerUrl(ip),
          learner,
        })) ?? null,
      promote: async (id) => change(sim, machine, { how: tryPromoteLearner, id, by }),
      remove: async (id) => change(sim, machine, { how: tryRemoveMember, id, by }),
      maintain: notSimulated,
      copy: (copy) => copyEtcd({ state: sim, machine, caller }, copy),
    },
    kube: {
      ...createKubeReader(loopback),
      kubectl: async (args) => runSimulatedKubectl(sim, { machine, by }, args),
      change: notSimulated,
      changeShared: notSimulated,
    },
    net: { ...createSimUploads({ state: sim, machine, caller }), download: notSimulated, send: notSimulated },
    restic: { run: notSimulated, copy: notSimulated, shadow: notSimulated },
    pause: (ms) => sim.timeline.pause(caller.work, ms, caller.signal),
  }
  return createHostFromSubsystems(whileAlive(sim, parts, caller))
}

/**
 * Serializes everything that can be read through `createSimHost`. It serves as a cache key: while it stays
 * the same, so does the state that the host reports.
 */
export const serializeObservableState = (sim: Simulation, machine: SimMachine): string => {
  const etcd = gatewayStateOf(sim, machine)
  return JSON.stringify([
    machine.disk.revision,
    [...machine.units.values(), ...[...machine.transient.values()].map(({ unit }) => unit)].map((unit) => ({
      ...unit,
      log: unit.log.length,
    })),
    etcd && { ...etcd, members: etcd.members.map(({ id, name, ip, learner }) => [id, name, ip, learner]) },
    sim.machines.map(({ ip }) => canReachPeer(sim, machine, peerUrl(ip))),
    readSimClusterApi(sim, machine),
  ])
}

/** Reads readiness and Nodes from a host's API server. Returns null if its port is closed. */
export const readSimClusterApi = (sim: Simulation, machine: SimMachine): HostPollResult['cluster'] => {
  const { k3s } = machine
  if (k3s?.api !== true) return null
  if (!isApiReady(sim, machine) || k3s.store === null) return { ready: false, nodes: null }
  const now = sim.timeline.now()
  const nodes = [...k3s.store.nodes.values()].map(
    ({ name, ip, version, cordoned, marked, ready, seenAt }) => ({
      name,
      ip,
      version,
      cordoned,
      ...(marked ? { drained: true as const } : {}),
      ready: ready && now - seenAt < 40_000,
    }),
  )
  return { ready: true, nodes }
}
