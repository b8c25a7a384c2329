import type {
  Action,
  ClusterResponse,
  ClusterSpec,
  EtcdResponse,
  HostId,
  Message,
  ObservedNode,
  ReportedFacts,
  Role,
} from '@drover/protocol'
import type { ApplicationProblem } from '@drover/protocol/health'
import type { Quorum } from '../quorum/judge-quorum.ts'
import type { HostVerdicts, Verdict } from './verdict.ts'

/** What the coordinator knows about one member. */
export type MemberInput = {
  readonly id: HostId
  readonly name: string
  /** The name of its Node; default: `name`. */
  readonly nodeName?: string | undefined
  readonly role: Role
  readonly ip?: string | undefined
  /** True only while its reports are fresh. Otherwise `facts` is its last state, which proves nothing. */
  readonly reachable: Verdict
  readonly facts: ReportedFacts
  /** What a server sees through its own API server. Always null for an agent. */
  readonly observation: {
    readonly ready: boolean
    readonly nodes: Readonly<Record<string, ObservedNode>> | null
  } | null
  readonly clockOffsetMs: number | null
  /** Its inventory has the expiry of at least one k3s certificate. */
  readonly hasCertificates: boolean
  /** The first step that it needs to match the spec. */
  readonly nextStep: (Pick<Action, 'kind' | 'why'> & { readonly does: Message }) | null
  /** A run is starting, stopping or restarting its k3s, or has just done so. */
  readonly isChanging: boolean
}

/** A cluster's findings, which name their hosts. */
export type Findings = ClusterResponse['findings']

/** The servers that refuse to upload snapshots, and the reason that the first one gave. */
export type UploadRefusal = { readonly hosts: readonly string[]; readonly message: string }

/** Everything that a cluster's conditions are computed from. */
export type ConditionInput = {
  readonly spec: Pick<ClusterSpec, 'snapshots' | 'drills' | 'applicationHealth'>
  readonly members: readonly MemberInput[]
  readonly findings: Findings
  readonly quorum: Quorum
  /** Null on SQLite. */
  readonly etcd: EtcdResponse | null
  /** What lost hosts have stopped. */
  readonly outage?: ClusterResponse['outage']
  readonly addons: readonly { readonly ready: boolean }[]
  readonly applications: readonly ApplicationProblem[]
  /** The servers' reports leave out some problems of applications. */
  readonly areApplicationsCut?: boolean
  /** The server whose address kubeconfigs have, unless only its Drover agent is offline. */
  readonly endpointServer: string | undefined
  /** False before the planner's first round. */
  readonly isPlanned: boolean
  readonly hasRestorePoint: boolean
  readonly isFirstSnapshotOverdue: boolean
  readonly hasBackup: boolean
  readonly hasProvedRestore: boolean
  /** Set if no recent backup exists or will arrive because every server refuses to upload its snapshots. */
  readonly uploadRefusal: UploadRefusal | null
  /** The last run may still continue. */
  readonly isRunOpen: boolean
  /** The spec's k3s release, if the last run that applied the spec was cancelled. */
  readonly cancelledVersion?: string
  /** A run is working on the cluster, or has only just ended. */
  readonly isChanging: boolean
  /** The run makes k3s exit on hosts that it isn't working on, as a restore does. */
  readonly isChangingAllHosts: boolean
  /** Drover is rebooting a member, or has just done so. */
  readonly isRebooting?: true
  readonly now: number
}

/** A member with its verdicts. */
export type EvaluatedMember = { readonly member: MemberInput; readonly verdicts: HostVerdicts }
