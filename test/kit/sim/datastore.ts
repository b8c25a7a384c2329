import { createHash } from 'node:crypto'
import { K3S_LAYOUT } from '@drover/protocol'
import { toShortToken } from '../../../packages/agent/src/core/k3s/install/token.ts'
import { fakeBinaryVersion, readK3sSetting } from '../host-model/k3s.ts'
import { readDiskText } from './disk.ts'
import type { SimMachine, SimDatastore, Simulation } from './simulation.ts'

export const SERVER_DIR = `${K3S_LAYOUT.data}/server`
/** The file that records a server's etcd membership. It exists once etcd has been initialized. */
export const MEMBER_FILE = `${SERVER_DIR}/db/etcd/member/wal`
export const MEMBER_NAME_FILE = `${SERVER_DIR}/db/etcd/name`
/** The marker file of an etcd member that was removed. */
export const TOMBSTONE_FILE = `${SERVER_DIR}/db/etcd/tombstone`
export const SQLITE_FILE = `${SERVER_DIR}/db/state.db`

/** Makes the simulated k3s exit, with this message as its last log line. */
export class SimK3sFatal extends Error {}

/** The k3s settings that the simulation uses. */
export type SimK3sConfig = {
  readonly join: string
  readonly node: string
  readonly version: string
}

/**
 * Returns the text of a host's k3s config, from Drover's drop-in or from the file that Drover left when it
 * stopped managing that k3s.
 */
export const readK3sConfigText = ({ disk }: SimMachine): string =>
  readDiskText(disk, K3S_LAYOUT.dropIn) ?? readDiskText(disk, K3S_LAYOUT.released) ?? ''

/**
 * Returns the k3s token for a role, from Drover's token file or from the file that Drover left when it
 * stopped managing that k3s.
 */
export const readK3sToken = ({ disk }: SimMachine, role: 'server' | 'agent' = 'server'): string =>
  (role === 'server'
    ? (readDiskText(disk, K3S_LAYOUT.serverToken) ?? readDiskText(disk, K3S_LAYOUT.releasedServerToken))
    : (readDiskText(disk, K3S_LAYOUT.agentToken) ?? readDiskText(disk, K3S_LAYOUT.releasedAgentToken))) ?? ''

/** Derives one CA hash per cluster from its token. The value is arbitrary, and joining nodes only compare it. */
export const caHashOfServer = (server: SimMachine): string =>
  createHash('sha256')
    .update(toShortToken(readK3sToken(server)))
    .digest('hex')

export const readSimK3sConfig = (machine: SimMachine): SimK3sConfig => {
  const { disk } = machine
  const text = readK3sConfigText(machine)
  return {
    join: readK3sSetting(text, 'server'),
    node: readK3sSetting(text, 'node-name'),
    version: fakeBinaryVersion(readDiskText(disk, K3S_LAYOUT.binary)) ?? '',
  }
}

/** Creates an empty datastore and adds it to the simulation. */
export const createSimStore = (sim: Simulation, kind: SimDatastore['kind']): SimDatastore => {
  const now = sim.timeline.now()
  const store: SimDatastore = {
    id: `store-${String(sim.stores.length + 1)}`,
    kind,
    nodes: new Map(),
    objects: [],
    gone: new Set(),
    members: [],
    saved: false,
    leader: null,
    lostAt: now,
    tickerAt: now,
  }
  sim.stores.push(store)
  return store
}

/** An etcd member and the datastore that it belongs to. */
export type LocalEtcdMembership = { readonly store: SimDatastore; readonly member: string }

export const storeById = ({ stores }: Simulation, id: string): SimDatastore => {
  const found = stores.find((store) => store.id === id)
  if (found === undefined) throw new SimK3sFatal(`no datastore ${id}`)
  return found
}

/** Reads a host's etcd membership from its disk. Returns null if its etcd isn't initialized. */
export const readLocalMembership = (sim: Simulation, { disk }: SimMachine): LocalEtcdMembership | null => {
  const text = readDiskText(disk, MEMBER_FILE)
  if (text === null) return null
  const { store, member } = JSON.parse(text) as { readonly store: string; readonly member: string }
  return { store: storeById(sim, store), member }
}

/** The certificate and key files of a server. */
export const TLS_FILES = [
  'etcd/server-ca.crt',
  'etcd/client.crt',
  'etcd/client.key',
  'server-ca.crt',
  'client-admin.crt',
  'client-admin.key',
].map((name) => `${SERVER_DIR}/tls/${name}`)

/** The datastore keys of the objects that every simulated cluster has. */
export const BASE_OBJECT_KEYS = [
  '/registry/namespaces/default',
  '/registry/secrets/default/one',
  '/registry/secrets/default/two',
] as const
