import { createHash } from 'node:crypto'
import { K3S } from '@drover/protocol'
import { bareToken } from '../../../packages/agent/src/core/k3s/token.ts'
import { settingOf } from '../fake-host/setting-of.ts'
import { textOf } from './disk.ts'
import type { Machine, SimStore, SimWorld } from './world.ts'

export const SERVER = `${K3S.data}/server`
/** The file that records a server's etcd membership. It exists once etcd has been initialized. */
export const MEMBER = `${SERVER}/db/etcd/member/wal`
export const NAME = `${SERVER}/db/etcd/name`
/** The marker file of an etcd member that was removed. */
export const TOMBSTONE = `${SERVER}/db/etcd/tombstone`
export const SQLITE = `${SERVER}/db/state.db`

/** Makes the simulated k3s exit, with this message as its last log line. */
export class Fatal extends Error {}

/** The k3s settings that the simulation uses. */
export type Config = {
  readonly join: string
  readonly init: boolean
  readonly node: string
  readonly version: string
}

/** Returns the text of a host's k3s config, whether Drover manages that k3s or has released it. */
export const settingsOn = ({ disk }: Machine): string =>
  textOf(disk, K3S.dropIn) ?? textOf(disk, K3S.released) ?? ''

/** Returns the token that k3s uses in a role, whether Drover manages that k3s or has released it. */
export const tokenOn = ({ disk }: Machine, role: 'server' | 'agent' = 'server'): string =>
  (role === 'server'
    ? (textOf(disk, K3S.serverToken) ?? textOf(disk, K3S.releasedServerToken))
    : (textOf(disk, K3S.agentToken) ?? textOf(disk, K3S.releasedAgentToken))) ?? ''

/**
 * Derives one CA hash per cluster from its token. The value is arbitrary, and joining nodes only compare it.
 */
export const caNow = (server: Machine): string =>
  createHash('sha256')
    .update(bareToken(tokenOn(server)))
    .digest('hex')

export const configOf = (machine: Machine): Config => {
  const { disk } = machine
  const text = settingsOn(machine)
  return {
    join: settingOf(text, 'server'),
    init: settingOf(text, 'cluster-init') === 'true',
    node: settingOf(text, 'node-name'),
    version: /^k3s (v\S+)/.exec(textOf(disk, K3S.binary) ?? '')?.[1] ?? '',
  }
}

/** Creates an empty datastore and adds it to the simulation. */
export const newStore = (world: SimWorld, kind: SimStore['kind']): SimStore => {
  const now = world.timeline.now()
  const store: SimStore = {
    id: `store-${String(world.stores.length + 1)}`,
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
  world.stores.push(store)
  return store
}

/** An etcd member and the datastore that it belongs to. */
export type Own = { readonly store: SimStore; readonly member: string }

export const storeNamed = ({ stores }: SimWorld, id: string): SimStore => {
  const found = stores.find((store) => store.id === id)
  if (found === undefined) throw new Fatal(`no datastore ${id}`)
  return found
}

/** Reads a host's etcd membership from its disk. Returns null if its etcd isn't initialized. */
export const readOwn = (world: SimWorld, { disk }: Machine): Own | null => {
  const text = textOf(disk, MEMBER)
  if (text === null) return null
  const { store, member } = JSON.parse(text) as { readonly store: string; readonly member: string }
  return { store: storeNamed(world, store), member }
}

/** The certificate and key files of a server. */
export const TLS = [
  'etcd/server-ca.crt',
  'etcd/client.crt',
  'etcd/client.key',
  'server-ca.crt',
  'client-admin.crt',
  'client-admin.key',
].map((name) => `${SERVER}/tls/${name}`)

/** The datastore keys of the objects that every simulated cluster has. */
export const OBJECTS = [
  '/registry/namespaces/default',
  '/registry/secrets/default/one',
  '/registry/secrets/default/two',
] as const
