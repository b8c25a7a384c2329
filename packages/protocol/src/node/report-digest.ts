// Digests with which a reconnecting host finds out which of its reports the coordinator already has.
import { hash } from 'node:crypto'
import { canonicalJson, type Json } from '../base/json.ts'
import type { HostFactsMessage } from '../wire-messages/to-coordinator.ts'

/**
 * Hashes a report. The digest doesn't depend on the order of keys, because the coordinator's schemas reorder
 * them.
 */
export const reportDigest = (report: unknown): string =>
  hash('sha256', canonicalJson(report as Json), 'base64url')

/**
 * Zeroes etcd's raft index, so that it doesn't count as a change. The index rises constantly, and no decision
 * depends on it.
 */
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
