import type {
  HostId,
  Json,
  Order,
  OrderReport,
  SelfReportedFacts,
  SnapshotFact,
  ReportedFacts,
} from '@drover/protocol'
import type { TestHost } from '../wire/identity.ts'

/**
 * A fake host that executes steps by applying their predicted effects, and reports the results. Its state
 * survives coordinator restarts.
 */
export type ScriptedHost = {
  readonly id: HostId
  readonly name: string
  readonly keys: TestHost
  readonly labels: Readonly<Record<string, string>>
  readonly ip: string
  facts: SelfReportedFacts
  /** Every step that the host has started, listed once each, oldest first. */
  readonly ledger: Order[]
  /** Step results, which are resent until the coordinator has stored them. */
  readonly outbox: Map<string, OrderReport>
  /** Returns the outcome when the host is asked to probe a port. Null means the host never answers. */
  probeOutcome: (
    target: {
      readonly host: HostId
      readonly ip: string
      readonly port: number
    },
    from?: string | null,
  ) => 'open' | 'refused' | 'timeout' | 'unreachable' | null
  /** The fingerprint of the server token that the host's snapshots need. Defaults to an unrelated token. */
  snapshotToken?: string
  /**
   * Overrides a snapshot's time and datastore. By default snapshots are dated 1970, 1 ms apart, and use the
   * host's current datastore.
   */
  stamp?: (snapshot: SnapshotFact) => SnapshotFact
  /** The volumes whose data is on the host's own disk. If omitted, the host doesn't report volumes. */
  volumes?: readonly string[]
  /** The boot ID of its next session. */
  bootId?: string
  /** Replaces the results of health checks, which otherwise pass while k3s is active. */
  health?: ReportedFacts['health']
  /** What it reports as wrong with the cluster's applications. */
  applications?: ReportedFacts['applications']
  /** The member list that its etcd member reports. */
  etcdMembers?: NonNullable<ReportedFacts['etcd']>['members']
  /** The sizes that its etcd member reports. */
  etcdSpace?: NonNullable<ReportedFacts['etcd']>['space']
  /** Replaces the result of a step that succeeds. */
  result?: (order: Order) => Json | undefined
  /** The IDs of the probes that the host has answered. */
  readonly probed: Set<string>
  /**
   * Called before each step is executed. Return a failure report to make the step fail, or null to let it
   * succeed.
   */
  script: (order: Order) => Partial<Extract<OrderReport, { state: 'failed' }>> | null
}

/** The Nodes in a cluster's Kubernetes API, shared by its scripted hosts. */
export type ScriptedNodes = Record<
  string,
  { ready: boolean; cordoned: boolean; version: string; ip: string; votes?: true; given?: string[] }
>
