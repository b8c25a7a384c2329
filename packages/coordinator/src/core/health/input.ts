import type { Action, ClusterResponse, HostId, ReportedFacts, Role } from '@drover/protocol'
import type { UploadRefusal } from '../../health/findings/backups.ts'
import type { StoredClusterObservation } from '../../store/hosts.ts'
import type { HostVerdicts, Verdict } from './verdict.ts'

/** What the coordinator knows about one member. */
export type MemberInput = {
  readonly id: HostId
  readonly name: string
  /** The name of its Node; default: `name`. */
  readonly nodeName?: string | undefined
  readonly role: Role
  /** True only while its reports are fresh. Otherwise `facts` is its last state, which proves nothing. */
  readonly reachable: Verdict
  readonly canCheck: boolean
  readonly facts: ReportedFacts
  /** What a server sees through its own API server. Always null for an agent. */
  readonly observation: StoredClusterObservation | null
  readonly clockOffsetMs: number | null
  /** Its inventory has the expiry of at least one k3s certificate. */
  readonly hasCertificates: boolean
  /** The steps that it needs to match the spec, or null before the planner's first round. */
  readonly steps: readonly Action[] | null
  /** A run is starting, stopping or restarting its k3s, or has just done so. */
  readonly isChanging: boolean
}

/** Everything that a cluster's conditions are computed from. */
export type ConditionInput = {
  readonly view: ClusterResponse
  readonly members: readonly MemberInput[]
  readonly hasRestorePoint: boolean
  readonly isFirstSnapshotOverdue: boolean
  readonly hasBackup: boolean
  readonly hasProvedRestore: boolean
  /** Why no recent backup exists or will arrive, if that is because every server refuses to upload. */
  readonly uploadRefusal: UploadRefusal | null
  /** The last run may still continue. */
  readonly isRunOpen: boolean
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
