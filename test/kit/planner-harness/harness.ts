import type {
  Action,
  ClusterSpec,
  ErrorCode,
  Plan,
  HostFacts,
  HostId,
  HostView,
  View,
  HostMeasurements,
  Progress,
  Request,
  Run,
  ResolvedConfig,
  Time,
} from '@drover/protocol'

/** A host's actual state, together with the coordinator's last view of it. */
export type HarnessHost = {
  readonly id: HostId
  readonly name: string
  readonly labels: Record<string, string>
  arch: HostView['arch']
  state: HostView['state']
  online: boolean
  /** The host is connected but doesn't report its state. */
  silent: boolean
  seenAt: Time
  cluster: string | null
  measured: HostMeasurements
  /** The host's actual state. The planner only sees `seen`, the copy reported at `seenAt`. */
  facts: HostFacts
  seen: HostFacts
  /** When the kubelet becomes Ready, or null if it hasn't been started. */
  readyAt: Time | null
  /** The kubelet does not become Ready. */
  late: boolean
  /** When the unconfirmed firewall rules roll back, or null if there are none. */
  trialEnds: Time | null
  /** Probes from outside can't reach the host. */
  unreachable: boolean
  /** The host's nft can't list its rules. */
  unread: boolean
  /** The host's etcd member is the leader. */
  leads: boolean
}

/** A step already sent to a host. It finishes at `endsAt` unless the host is offline. */
export type HarnessOrder = Action & { readonly endedAt: Time | null; readonly endsAt: Time }

export type HarnessCluster = {
  readonly name: string
  spec: ClusterSpec
  resolved: ResolvedConfig | null
  incarnation: number
  draft: { readonly plan: Plan; readonly resolved: ResolvedConfig; readonly spec: ClusterSpec } | null
  plan: Plan | null
  run: Run | null
  requests: Request[]
  open: HarnessOrder[]
  waiting: Record<string, Time>
  answered: Progress
  /** What its servers remember of etcd's members. */
  voters?: View['facts']['voters']
  apiSeenAt: Time
  apiUp: boolean
}

/** Makes a step fail on a host `left` more times. */
export type InjectedFailure = {
  readonly kind: string
  readonly host: string
  readonly code: ErrorCode
  left: number
}

/**
 * An in-memory coordinator and hosts for planner scenarios. It has no sockets, database or real clock, and
 * only advances when called.
 */
export type PlannerHarness = {
  now: Time
  readonly hosts: Map<string, HarnessHost>
  readonly clusters: Map<string, HarnessCluster>
  readonly failures: InjectedFailure[]
  /** The host that the coordinator runs on, or null if it has its own machine. */
  coordinatorOn: HarnessHost | null
  /** The version that each release channel in `k3s.version` resolves to upstream. */
  readonly releases: Map<string, string>
  /** The counter for request and run IDs. */
  count: number
  readonly log: string[]
}

/** Creates an empty harness whose clock starts at second 1,000. */
export const createPlannerHarness = (): PlannerHarness => ({
  now: 1_000_000,
  hosts: new Map(),
  clusters: new Map(),
  failures: [],
  coordinatorOn: null,
  releases: new Map(),
  count: 0,
  log: [],
})

/** Returns the next sequential ID, such as `run-aaaaaaaaaaaaaaab`. */
export const nextId = (harness: PlannerHarness, prefix: string): string => {
  harness.count += 1
  const letter = String.fromCharCode(97 + (harness.count % 26))
  return `${prefix}-${'a'.repeat(15)}${letter}`
}

/** Returns a host by name. Throws if the scenario has no such host. */
export const hostNamed = (harness: PlannerHarness, name: string): HarnessHost => {
  const host = harness.hosts.get(name)
  if (host === undefined) throw new Error(`the scenario has no host ${name}`)
  return host
}

/** Returns a cluster by name, or the first cluster if no name is given. */
export const clusterNamed = (harness: PlannerHarness, name: string | undefined): HarnessCluster => {
  const cluster = name === undefined ? [...harness.clusters.values()][0] : harness.clusters.get(name)
  if (cluster === undefined) throw new Error(`the scenario has no cluster ${name ?? ''}`)
  return cluster
}

/** Logs an event with the seconds elapsed since the scenario began. */
export const logEvent = (harness: PlannerHarness, text: string): void => {
  harness.log.push(`${String(Math.round(harness.now / 1000) - 1000).padStart(5)} s  ${text}`)
}
