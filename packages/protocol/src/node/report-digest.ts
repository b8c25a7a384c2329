// Digests with which a reconnecting host finds out which of its reports the coordinator already has.
import { hash } from 'node:crypto'
import { canonicalJson, type Json } from '../base/json.ts'
import type { HostFactsMessage } from '../wire-messages/to-coordinator.ts'

/** Doesn't depend on the order of keys, which the coordinator's schemas change. */
export const reportDigest = (report: unknown): string =>
  hash('sha256', canonicalJson(report as Json), 'base64url')

/** etcd's raft index rises all the time and decides nothing, so it doesn't count as a change. */
export const withoutRaftIndex = (facts: HostFactsMessage['facts']): HostFactsMessage['facts'] => ({
  ...facts,
  etcd: facts.etcd && { ...facts.etcd, raftIndex: 0 },
})

/** Returns the digest of a host's facts together with a server's Nodes, which are keyed by name. */
export const factsDigest = ({
  facts,
  cluster,
}: {
  readonly facts: HostFactsMessage['facts']
  readonly cluster: {
    readonly ready: boolean
    readonly nodes: Readonly<Record<string, unknown>> | null
  } | null
}): string => reportDigest([withoutRaftIndex(facts), cluster])
