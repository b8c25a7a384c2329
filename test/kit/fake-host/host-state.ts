import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import type { HostProcess } from '@drover/agent'
import type { Json } from '@drover/protocol'
import type { EtcdMember } from '../etcd-model/member.ts'
import { createUnit, type FakeSystemdUnit } from '../host-model/systemd.ts'

/** `exited` is true once the command of a oneshot unit has exited successfully. */
export type SimUnit = FakeSystemdUnit & { exited?: boolean }

/**
 * All state of a fake host other than its files. It is stored next to the host's directory, so it survives a
 * killed process.
 */
export type FakeHostState = {
  units: Record<string, SimUnit>
  processes: HostProcess[]
  mounts: string[]
  iptables: string
  /** nftables tables created by other software, such as `ip kube-proxy`. */
  nftTables: string[]
  /**
   * What k3s and etcd did, in order: `initialise`, `start server`, `start agent`, `stop`, `promote NAME`,
   * `remove NAME`, `cordon NODE`, `uncordon NODE`, `delete node NODE`, `reset`, `rejoin`, `certificates
   * aside`.
   */
  ledger: string[]
  counter: number
  /** While set, k3s logs this line and fails to start. */
  startFault: string | null
  /** While set, `k3s server --cluster-reset` fails with this error. */
  resetFault: string | null
  nft: SimNftTable | null
  /** The chains of other software, as `nft -j list chains` returns them. */
  foreignChains: Json[]
  /** The output of `ss`, keyed by its first argument. */
  sockets: Record<string, string>
  /** The commands of systemd-run timers, keyed by unit name. */
  timers: Record<string, string[]>
  /**
   * The coordinator's view of each upload, keyed by URL: bytes received, total bytes, and the SHA-256 of the
   * received bytes.
   */
  uploads: Record<string, { bytes: number; total: number; sha256: string }>
  /** The host's etcd, if it has one. It only responds while k3s is running. */
  etcd: SimEtcd | null
  /** The member list that each other etcd member serves, by its peer URL. */
  etcdPeers: Record<string, EtcdMember[]>
  /** While true, k3s waits silently for its removed etcd member. A start with a tombstone ends that. */
  isRemoved: boolean
  /** Maps each Node's name to whether it is cordoned. The API serves these while k3s is running. */
  nodes: Record<string, boolean>
  /** The Nodes that have Drover's drained label. */
  marked: string[]
  /** The labels, annotations and taints that `kubectl patch` has written, by Node. */
  patched: Record<string, unknown>
  /** The RBAC objects and certificate signing requests, by API path. */
  objects: Record<string, object>
  /** Error output for `kubectl drain`. Each entry makes one drain attempt fail. */
  drainWords: string[]
}

const FRESH: FakeHostState = {
  units: {},
  processes: [],
  mounts: ['/'],
  iptables: '',
  nftTables: [],
  ledger: [],
  counter: 0,
  startFault: null,
  resetFault: null,
  nft: null,
  foreignChains: [],
  sockets: {},
  timers: {},
  uploads: {},
  etcd: null,
  etcdPeers: {},
  isRemoved: false,
  nodes: {},
  marked: [],
  patched: {},
  objects: {},
  drainWords: [],
}

/** Returns the path of the state file for a fake host's directory. */
export const hostStateFile = (root: string): string => `${root}.world.json`

/** Reads a fake host's state, or returns the initial state if there is no file yet. */
export const readHostState = (root: string): FakeHostState =>
  existsSync(hostStateFile(root))
    ? (JSON.parse(readFileSync(hostStateFile(root), 'utf8')) as FakeHostState)
    : structuredClone(FRESH)

/** Reads a fake host's state, lets `change` mutate it, and writes it back atomically. */
export const updateHostState = <T>(root: string, change: (state: FakeHostState) => T): T => {
  const state = readHostState(root)
  const result = change(state)
  writeFileSync(`${hostStateFile(root)}.tmp`, JSON.stringify(state))
  renameSync(`${hostStateFile(root)}.tmp`, hostStateFile(root))
  return result
}

/** Returns a simulated unit, creating it on first use. */
export const ensureSimUnit = (state: FakeHostState, name: string): SimUnit => {
  state.units[name] ??= createUnit()
  return state.units[name]
}

/** Drover's nftables table in the simulated kernel. No other table is simulated. */
export type SimNftTable = {
  chains: Record<string, Json>
  sets: Record<string, { readonly set: Json; elem: Json[] }>
  rules: { readonly chain: string; readonly expr: Json }[]
}

/** Sizes in MB. `history` is the part of `used` that a compaction frees. `alarms` has member IDs. */
export type SimEtcdSpace = { size: number; used: number; history: number; quota: number; alarms: string[] }

/**
 * The etcd of a fake host, with `keys` in creation order. `coming` is a joining server: it is listed after
 * `looks` polls of the member list, and catches up after `refusals` refused promotions. `cut` is true if k3s
 * died while migrating objects to etcd.
 */
export type SimEtcd = {
  id: string
  healthy: boolean
  members: EtcdMember[]
  keys: string[]
  cut: boolean
  space?: SimEtcdSpace
  coming: (EtcdMember & { looks: number; refusals: number }) | null
}
