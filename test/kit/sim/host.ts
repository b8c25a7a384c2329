import { DroverError, ETCD_PORTS } from '@drover/protocol'
import {
  etcdBy,
  hostFrom,
  type HostReading,
  type HostWriter,
  kubeBy,
  type LoopbackAnswer,
  type LoopbackRequest,
  type MemberCopy,
  type PartsWriter,
  verbsBy,
  whichIn,
} from '@drover/agent'
import { answerChange, type Asked, askGateway, askHealth } from '../etcd-model/gateway.ts'
import { changesOf, type Disk, putText, readsOf, textOf } from './disk.ts'
import { hearsPeer, leaderOf, promote, reachesLeader, takeOut } from './etcd.ts'
import { isApiReady } from './k3s.ts'
import { askApi, runKubectl } from './kubectl.ts'
import { uploadsOf } from './net.ts'
import { beginReset, savedText } from './reset.ts'
import { reload, showUnit, unitDo } from './systemd.ts'
import type { Work } from './timeline.ts'
import { between, type Machine, type SimWorld } from './world.ts'

/**
 * The process that accesses a host. Its calls only complete while `work` is alive, and `by` is the ID of the
 * order that it executes.
 */
export type Caller = { readonly work: Work; readonly by: string | null; readonly signal?: AbortSignal }

const OK = { code: 0, stdout: '', stderr: '', timedOut: false } as const
type DatabaseCopy = Parameters<HostWriter['sqlite']['copy']>[0]
type Answer = LoopbackAnswer | null

const keysIn = ({ stores }: SimWorld, text: string | null): readonly string[] => {
  const store = stores.find(({ id }) => id === text)
  if (store === undefined) throw new DroverError('snapshot.damaged', 'it is no datastore')
  return store.objects
}

const copyDatabase = async (world: SimWorld, disk: Disk, { from, to }: DatabaseCopy): Promise<number> => {
  const keys = keysIn(world, textOf(disk, from))
  await changesOf(disk, world.timeline.now).copy(from, to)
  return keys.length
}

/** An etcd snapshot contains the store as it was when the snapshot started. */
const copyEtcd = async ({ world, machine, caller }: SimHost, { to }: MemberCopy): Promise<number> => {
  const store = machine.k3s?.etcd?.store
  if (store === undefined) throw new DroverError('etcd.copy', "etcd on this host isn't responding")
  const text = savedText(store)
  await world.timeline.pause(caller.work, between(world, 100, 2_000), caller.signal)
  putText(machine.disk, to, text)
  return text.length
}

/** Returns the state of a host's etcd member, or null if none is running. */
const askedOf = (world: SimWorld, machine: Machine): Asked | null => {
  const etcd = machine.k3s?.etcd ?? null
  if (etcd === null) return null
  const leader = reachesLeader(world, machine) ? leaderOf(world, etcd.store) : null
  return {
    id: etcd.member,
    members: etcd.store.members,
    leader: leader?.id ?? null,
    keys: etcd.store.objects,
  }
}

const answer = (world: SimWorld, machine: Machine, { url, body = '' }: LoopbackRequest): Answer => {
  const { port, pathname } = new URL(url)
  const { k3s } = machine
  if (k3s === null) return null
  if (port === '6443') return askApi(world, machine, pathname)
  const asked = askedOf(world, machine)
  if (asked === null) return null
  if (port === String(ETCD_PORTS.metrics)) return askHealth(asked.leader !== null)
  return port === String(ETCD_PORTS.gateway) ? askGateway(asked, pathname, body) : null
}

/** Membership changes go through raft, so they get no response if the host can't reach the leader. */
const change = (
  world: SimWorld,
  machine: Machine,
  of: { readonly how: typeof promote; readonly id: string; readonly by: string | null },
): Answer => {
  const store = machine.k3s?.etcd?.store
  if (store === undefined || !reachesLeader(world, machine)) return null
  return answerChange(of.how(world, store, of) ?? store.members)
}

export type SimHost = { readonly world: SimWorld; readonly machine: Machine; readonly caller: Caller }

const isDead = ({ dead }: Work): boolean => dead

const never = <T>(): Promise<T> => new Promise(() => undefined)

type Call = (...args: readonly unknown[]) => Promise<unknown>

/** Wraps the host so that calls from a killed process never resolve and change nothing. */
const whileAlive = (parts: PartsWriter, { work }: Caller): PartsWriter => {
  const through =
    (call: Call): Call =>
    async (...args) => {
      if (isDead(work)) return never()
      const result = await call(...args)
      return isDead(work) ? never() : result
    }
  const each = (calls: object): object =>
    Object.fromEntries(Object.entries(calls).map(([name, call]) => [name, through(call as Call)]))
  const { pause, ...rest } = parts
  const all = Object.entries(rest).map(([name, part]) => [name, each(part)])
  return { ...each({ pause }), ...Object.fromEntries(all) } as PartsWriter
}

const nothing = async (): Promise<never> => {
  throw new DroverError('step.tool', 'not simulated')
}

/** Creates the host interface that steps and the resident process use, backed by a simulated machine. */
export const hostOf = ({ world, machine, caller }: SimHost): HostWriter => {
  const { disk } = machine
  const { by } = caller
  const files = { ...readsOf(disk), ...changesOf(disk, world.timeline.now) }
  const ask = async (request: LoopbackRequest): Promise<Answer> => answer(world, machine, request)
  const parts: PartsWriter = {
    files,
    units: {
      state: async (name) => showUnit(machine, name),
      log: async (name, after) => {
        const all = (machine.units.get(name as 'k3s') ?? machine.transient.get(name)?.unit)?.log ?? []
        return { lines: all.slice(after === '' ? -50 : Number(after)), cursor: String(all.length) }
      },
      ...verbsBy(async (verb, name) => unitDo(world, machine, { verb, name, by })),
      reload: async () => reload(machine),
    },
    tools: {
      has: async () => true,
      read: async (tool) =>
        tool === 'nft' ? { ...OK, code: 1, stderr: 'Error: No such file or directory' } : OK,
      which: whichIn(files),
      askVersion: async (path) => ({
        ...OK,
        stdout: `k3s version ${/^k3s (v\S+)/.exec(textOf(disk, path) ?? '')?.[1] ?? ''} (0a1b2c3d)\ngo version go1.26\n`,
      }),
      change: async (tool, args) => {
        if (tool === 'systemd-run' && args.includes('--cluster-reset'))
          beginReset(world, machine, { args, by })
        return OK
      },
    },
    kernel: {
      processes: async () => [],
      mounts: async () => ['/'],
      kill: async () => undefined,
      setSysctl: nothing,
    },
    sqlite: {
      objectKeys: async (path) => keysIn(world, textOf(disk, path)),
      copy: (wanted) => copyDatabase(world, disk, wanted),
    },
    etcd: {
      ...etcdBy(ask),
      hears: async (peer) => hearsPeer(world, machine, peer),
      promote: async (id) => change(world, machine, { how: promote, id, by }),
      remove: async (id) => change(world, machine, { how: takeOut, id, by }),
      copy: (copy) => copyEtcd({ world, machine, caller }, copy),
    },
    kube: {
      ...kubeBy(ask),
      kubectl: async (args) => runKubectl(world, { machine, by }, args),
      changeShared: nothing,
    },
    net: { ...uploadsOf({ world, machine, caller }), download: nothing },
    pause: (ms) => world.timeline.pause(caller.work, ms, caller.signal),
  }
  return hostFrom(whileAlive(parts, caller))
}

/** Reads readiness and Nodes from a host's API server. Returns null if its port is closed. */
export const readApi = (world: SimWorld, machine: Machine): HostReading['cluster'] => {
  const { k3s } = machine
  if (k3s?.api !== true) return null
  if (!isApiReady(world, machine) || k3s.store === null) return { ready: false, nodes: null }
  const now = world.timeline.now()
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
