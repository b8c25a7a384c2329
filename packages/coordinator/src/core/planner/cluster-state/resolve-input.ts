import type { Quorum } from '../../quorum/judge-quorum.ts'
import type { ClusterSpec, HostId, PlannerInput, RaftPosition, ResolvedConfig } from '@drover/protocol'

/** The addresses of the coordinator's machine, and the port that hosts connect to. */
type MachineAddress = { readonly addresses: readonly string[]; readonly port: number }

export type CoordinatorAddress = MachineAddress & { readonly standbys?: readonly MachineAddress[] }

/** A host's latest connection to the coordinator: its source address, and whether it is still online. */
export type HostConnection = {
  readonly id: HostId
  readonly name: string
  readonly address: string
  readonly online: boolean
}

/** How far the approved spec is applied. */
export type Goal = {
  readonly isUnfinished: boolean
  /** Whether the plan is only for upkeep, and leaves the unfinished part to another run. */
  readonly isUpkeepAlone: boolean
  /** What was approved before, newest first, back to the last spec that was fully applied. */
  readonly earlier: readonly Pick<PlannerInput, 'spec' | 'resolved'>[]
}

/**
 * The input for choosing roles, addresses and the first server. The view holds all of the coordinator's
 * hosts, including those of other clusters.
 */
export type ResolveInput = Omit<PlannerInput, 'resolved'> & {
  readonly incarnation: number
  readonly artifacts: ResolvedConfig['artifacts']
  /** The previously approved resolved config, or null for a new cluster. */
  readonly previous: ResolvedConfig | null
  /** The previously approved spec, if any. */
  readonly approved?: ClusterSpec
  /** Omitted in a preview, which needs no upkeep. */
  readonly goal?: Goal | undefined
  /** Set if the operator asked to adopt the k3s running on the spec's hosts. */
  readonly isAdoption?: true
  /**
   * Set if a member that lost its address may get a new address: when a user applies the spec, and for an
   * automatic move with `network.followAddresses`.
   */
  readonly followsAddresses?: true | undefined
  /**
   * The etcd log position of each server that was queried, or why the position is unknown. A plan can move
   * the whole cluster only if this field is set.
   */
  readonly etcdLogs?: Readonly<Record<HostId, RaftPosition | string>> | undefined
  /** The quorum as the status has it. Unlike the view, it has etcd's last member list while etcd is down. */
  readonly quorum?: Quorum
  /** A server that was to leave, and stays because the cluster continues from its data. */
  readonly kept?: HostId
  /** Set if the cluster is restored onto its only server. */
  readonly isRestore?: true | undefined
  /**
   * Set for an automatic repair. Selectors are then only used to choose the missing server, and changed host
   * labels have no other effect.
   */
  readonly unasked?: true | undefined
  /** Set for a plan that was asked for something else than to remove the members whose labels have changed. */
  readonly keepsRelabelled?: boolean
  /** The coordinator's own addresses and port, if known. */
  readonly coordinator?: CoordinatorAddress
  /** The source address of the drover command that requested the plan, if known. */
  readonly operator?: string
  /** All hosts that connect to the coordinator, including those outside the view. Omitted if unknown. */
  readonly callers?: readonly HostConnection[]
}
