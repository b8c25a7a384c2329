import type { Ms } from '../base/ids.ts'

export type EtcdTiming = { readonly heartbeatMs: Ms; readonly electionMs: Ms }

/** The etcd timing that k3s uses by default, which suits slow disks and distant hosts. */
export const K3S_ETCD_TIMING: EtcdTiming = { heartbeatMs: 500, electionMs: 5_000 }

/** etcd's default storage quota. */
export const ETCD_QUOTA_MB = 2_048

/**
 * Builds the `etcd-arg` values for a timing and, if it differs from the default, a storage quota. They
 * override the k3s defaults and are the same on all members.
 */
export const etcdArgs = ({ heartbeatMs, electionMs }: EtcdTiming, quotaMb = ETCD_QUOTA_MB): string[] => [
  `heartbeat-interval=${String(heartbeatMs)}`,
  `election-timeout=${String(electionMs)}`,
  ...(quotaMb === ETCD_QUOTA_MB ? [] : [`quota-backend-bytes=${String(quotaMb * 1_048_576)}`]),
]

/**
 * etcd's TCP ports: clients, peers, metrics and health, and the HTTP gateway. The last two listen only on
 * loopback.
 */
export const ETCD_PORTS = { client: 2_379, peer: 2_380, metrics: 2_381, gateway: 2_382 } as const

/** Returns how many voters form a majority. */
export const quorumOf = (voters: number): number => Math.floor(voters / 2) + 1

/** Returns how many voters can fail while etcd still accepts writes. */
export const toleratedFailures = (voters: number): number => Math.max(0, voters - quorumOf(voters))
