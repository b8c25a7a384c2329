import { ETCD_PORTS, K3S_LAYOUT, TIME_LIMITS_MS } from '@drover/protocol'
import {
  type EtcdCount,
  type EtcdListMember,
  type EtcdRange,
  type EtcdStatus,
  parseEtcdCount,
  parseEtcdHealth,
  parseEtcdMembers,
  parseEtcdRange,
  parseEtcdStatus,
} from '../core/etcd/responses.ts'
import type { EtcdPeer } from '../core/etcd/removal.ts'
import type { LoopbackClient, LoopbackRequest, LoopbackResponse } from './loopback.ts'
import { type HostSubsystem, targetFromFirstArg } from './subsystem.ts'
import { type AbsolutePath, absolutePath } from './path.ts'

/** A request to save a snapshot of this host's etcd member to a new file. `onBytes` reports progress. */
export type EtcdSnapshotRequest = { readonly to: AbsolutePath; readonly onBytes: (bytes: number) => void }

/** Read-only queries to this host's etcd member. They return null if it doesn't respond in time. */
export type EtcdReader = {
  /** Returns the etcd member's status. Both voters and learners answer this query. */
  readonly status: () => Promise<EtcdStatus | null>
  /** Returns this member's view of the member list. Learners don't serve it. */
  readonly members: () => Promise<readonly EtcdListMember[] | null>
  /** Returns true if the member reports itself healthy, and false if it doesn't or is unreachable. */
  readonly isHealthy: () => Promise<boolean>
  /**
   * Counts the keys with a prefix at a revision (0 for the latest). Returns null if etcd doesn't respond or
   * that revision was compacted.
   */
  readonly count: (prefix: string, revision: number) => Promise<number | null>
  /**
   * Returns the revision at which a key was created. Returns null if etcd doesn't respond or the key doesn't
   * exist.
   */
  readonly createRevision: (key: string) => Promise<number | null>
  /**
   * Counts Kubernetes objects. A `linearizable` read succeeds only once this member has caught up with the
   * leader. Any other read uses the member's local data.
   */
  readonly countObjects: (linearizable: boolean) => Promise<EtcdCount | null>
  /** Returns true if another member responds at its peer URL in time. */
  readonly canReachPeer: (peer: string) => Promise<boolean>
  /** Returns another member's view of the member list, from its peer URL. */
  readonly membersOfPeer: (peer: string) => Promise<readonly EtcdPeer[] | null>
}

/**
 * A request that frees space in etcd. `record-compaction` writes the key with which Kubernetes's API servers
 * agree on compactions. They then continue from there, instead of failing on a revision that is gone.
 */
export type EtcdMaintenance =
  | { readonly action: 'compact' | 'record-compaction'; readonly revision: number }
  | { readonly action: 'defragment' }
  | { readonly action: 'disarm'; readonly member: string }

/** Access to this host's etcd member, including membership changes and snapshots. */
export type EtcdWriter = EtcdReader & {
  /** Promotes the learner with this decimal ID to a voter. Returns etcd's response, or null on timeout. */
  readonly promote: (id: string) => Promise<LoopbackResponse | null>
  /** Removes the member with this decimal ID. Returns etcd's response, or null on timeout. */
  readonly remove: (id: string) => Promise<LoopbackResponse | null>
  /** Sends a maintenance request and waits until it is carried out. Returns null if etcd doesn't respond. */
  readonly maintain: (request: EtcdMaintenance) => Promise<LoopbackResponse | null>
  /**
   * Saves a point-in-time snapshot to a new, durable file (0600) and verifies etcd's trailing SHA-256.
   * Resolves with its size in bytes. Throws DroverError etcd.copy, snapshot.damaged or step.space.
   */
  readonly copy: (copy: EtcdSnapshotRequest) => Promise<number>
}

/** The mutating methods of `host.etcd`. */
export const ETCD_MUTATIONS: HostSubsystem<EtcdReader, EtcdWriter> = {
  promote: targetFromFirstArg,
  remove: targetFromFirstArg,
  maintain: ({ action }) => action,
  copy: ({ to }) => to,
}

/** The key prefix of all Kubernetes objects. */
const OBJECT_KEY_PREFIX = '/registry/'

const gatewayRequest = (
  path: string,
  wanted: object,
  timeoutMs: number = TIME_LIMITS_MS.response,
): LoopbackRequest => ({
  url: `https://127.0.0.1:${String(ETCD_PORTS.gateway)}${path}`,
  ca: absolutePath(`${K3S_LAYOUT.etcdTls}/server-ca.crt`),
  cert: absolutePath(`${K3S_LAYOUT.etcdTls}/client.crt`),
  key: absolutePath(`${K3S_LAYOUT.etcdTls}/client.key`),
  timeoutMs,
  body: JSON.stringify(wanted),
})

/**
 * Builds the request that promotes or removes an etcd member. It changes state, so it must not be sent
 * through the read-only host interface.
 */
export const etcdMemberRequest = (action: 'promote' | 'remove', id: string): LoopbackRequest =>
  gatewayRequest(`/v3/cluster/member/${action}`, { ID: id })

/**
 * The request for an etcd snapshot, which is streamed as lines. The result is written to a file, so it must
 * not be sent through the read-only host interface.
 */
export const ETCD_SNAPSHOT_REQUEST: LoopbackRequest = gatewayRequest('/v3/maintenance/snapshot', {})

const HEALTH: LoopbackRequest = {
  url: `http://127.0.0.1:${String(ETCD_PORTS.metrics)}/health`,
  timeoutMs: TIME_LIMITS_MS.response,
}

const toBase64 = (text: string): string => Buffer.from(text).toString('base64')

const MAINTENANCE_TIMEOUT_MS = 600_000
/** Longer than etcd waits for a quorum. */
const WRITE_TIMEOUT_MS = 20_000

/** Builds a maintenance request, which must not be sent through the read-only host interface. */
export const etcdMaintenanceRequest = (request: EtcdMaintenance): LoopbackRequest => {
  if (request.action === 'defragment')
    return gatewayRequest('/v3/maintenance/defragment', {}, MAINTENANCE_TIMEOUT_MS)
  if (request.action === 'disarm') {
    const alarm = { action: 'DEACTIVATE', alarm: 'NOSPACE', memberID: request.member }
    return gatewayRequest('/v3/maintenance/alarm', alarm, WRITE_TIMEOUT_MS)
  }
  const revision = String(request.revision)
  return request.action === 'compact'
    ? gatewayRequest('/v3/kv/compaction', { revision, physical: true }, MAINTENANCE_TIMEOUT_MS)
    : gatewayRequest(
        '/v3/kv/put',
        { key: toBase64('compact_rev_key'), value: toBase64(revision) },
        WRITE_TIMEOUT_MS,
      )
}

/** Builds the key range for a prefix. The prefix must not end in byte 255. */
const prefixRange = (prefix: string): object => {
  const bytes = Buffer.from(prefix)
  const end = bytes.with(-1, (bytes.at(-1) ?? 0) + 1)
  return { key: toBase64(prefix), range_end: Buffer.from(end).toString('base64') }
}

/** Creates a reader that queries this host's etcd member over loopback. */
export const createEtcdReader = (
  loopback: LoopbackClient,
): Omit<EtcdReader, 'canReachPeer' | 'membersOfPeer'> => {
  const query = async <T>(request: LoopbackRequest, parse: (text: string) => T): Promise<T | null> => {
    const response = await loopback(request)
    return response?.status === 200 ? parse(response.body) : null
  }
  const range = (wanted: object): Promise<EtcdRange | null> =>
    query(gatewayRequest('/v3/kv/range', wanted), parseEtcdRange)
  return {
    status: () => query(gatewayRequest('/v3/maintenance/status', {}), parseEtcdStatus),
    members: () => query(gatewayRequest('/v3/cluster/member/list', {}), parseEtcdMembers),
    isHealthy: async () => (await query(HEALTH, parseEtcdHealth)) ?? false,
    count: async (prefix, revision) => {
      const found = await range({ ...prefixRange(prefix), count_only: true, revision: String(revision) })
      return found?.count ?? null
    },
    createRevision: async (key) =>
      (await range({ key: toBase64(key), keys_only: true }))?.createRevision ?? null,
    countObjects: (linearizable) => {
      const wanted = {
        ...prefixRange(OBJECT_KEY_PREFIX),
        count_only: true,
        ...(linearizable ? {} : { serializable: true }),
      }
      return query(gatewayRequest('/v3/kv/range', wanted), parseEtcdCount)
    },
  }
}
