// The choices that Drover has made for a spec, which are stored with its approval.
import type { Snapshot } from '../backups/snapshot.ts'
import type { RaftPosition } from '../base/raft-position.ts'
import type { HostId, Role, Time } from '../base/ids.ts'
import type { EtcdTiming } from '../k3s/etcd.ts'
import type { RotationCounts } from '../k3s/rotation.ts'
import type { Message } from '../message.ts'
import type { RequestParams } from '../requests/index.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'
import type { ClaimBinding } from '../volumes/claim.ts'
import type { ResolvedFirewall } from './resolved-firewall.ts'
import type { TemplateRef } from './template-ref.ts'

/**
 * A permanently lost host's former role, and when it was declared lost. `unasked` means that this happened
 * automatically, under the spec's policy.
 */
export type LostHost = {
  readonly role: Role
  readonly at: Time
  readonly unasked?: true
  /** If it returns, k3s is uninstalled without its volumes. */
  readonly keepsVolumes?: true
  /**
   * Set for a host that a restore has replaced. It is a free host, and its data may be newer than the backup,
   * so if it returns, k3s and its pods are only stopped.
   */
  readonly onlyStops?: true
}

/** How the cluster knows a host. Optional fields are omitted when they don't apply. */
type ResolvedNode = {
  /** The node address, which etcd and joining hosts use. */
  readonly ip: string
  /** The interface that has `ip`. */
  readonly iface: string
  /** The node address of the other IP family. */
  readonly secondIp?: string
  /** The interface for pod traffic, if it isn't `iface`. */
  readonly flannelIface?: string
  /** The host's own `node-external-ip`, which need not be on any interface. */
  readonly externalIps?: readonly string[]
  /** Set for an agent that can't reach the servers' node addresses, and uses their external ones. */
  readonly remote?: true
  /** The name of the host's Node, if it isn't the host's name. */
  readonly name?: string
}

/** The choices for a chart that a new release of Drover must not change without a user's approval. */
export type ResolvedChart = {
  /** Omitted for a chart archive of unknown version. */
  readonly version?: string
  /** The revision of the built-in add-ons' files that was approved. */
  readonly revision: number
  /**
   * Set if Drover before 0.7.0 installed the add-on and the add-on hasn't changed since. The add-on's
   * manifest file then keeps the old format.
   */
  readonly isLegacy?: true
  /** Set once the version has changed. */
  readonly isUpgraded?: true
  /**
   * Lets Helm overwrite fields that were changed by hand. The flag is added only when an add-on is new or
   * changed, so that adding the flag never causes a Helm run by itself.
   */
  readonly forcesConflicts?: true
}

/** The moves that take the volumes off the hosts that leave a cluster. */
export type Evacuation = {
  /** The run that has confirmed the moves, and alone has their progress. A plan's moves have none. */
  readonly run?: string
  readonly moves: RequestParams<'restore-volumes'>
  /** The name of the snapshot that follows the moves. */
  readonly snapshot: string
  /** The moved claims whose pods were ready, and must be ready again before a host is wiped. */
  readonly awaitedClaims: readonly string[]
  /** If given, all workloads but these must be ready too, because they may be clients of those pods. */
  readonly unreadyBefore?: readonly string[]
}

/** An address move or a replacement that goes before the unfinished part of the spec. */
type Upkeep = {
  /** The hosts on which it may change or start k3s. */
  readonly hosts: readonly HostId[]
  /** The hosts that leave with it, besides the lost ones. */
  readonly leaving: readonly HostId[]
  /** Set if its run ends with it, and leaves the rest of the spec to another run. */
  readonly isAlone?: true
  /** This and the next fields are set where the hosts have something else than the goal wants. */
  readonly seed?: HostId
  readonly release?: { readonly k3s: ClusterSpec['k3s']; readonly artifacts: ResolvedConfig['artifacts'] }
  readonly settings?: {
    readonly common: Pick<ClusterSpec, 'options' | 'serverOptions' | 'agentOptions' | 'files' | 'registries'>
    /** Each host's own options, by its name. */
    readonly nodes: Readonly<Record<string, NonNullable<ClusterSpec['options']>>>
  }
  readonly firewall?: {
    readonly spec: NonNullable<ClusterSpec['firewall']>
    readonly resolved?: ResolvedFirewall
  }
  readonly shared?: number
}

/** A snapshot's restore. It has happened once a server has its incarnation. */
export type SnapshotRestore = {
  readonly incarnation: number
  readonly snapshot: Pick<Snapshot, 'name' | 'incarnation' | 'at'>
  /** The claims that got their volumes after the snapshot, and have yet to get them back. */
  readonly bindings?: readonly ClaimBinding[]
}

/** All choices that Drover derived from host measurements. They are frozen when the plan is approved. */
export type ResolvedConfig = {
  readonly incarnation: number
  readonly seed: HostId
  readonly roles: Readonly<Record<HostId, Role>>
  /**
   * Hosts that the spec no longer selects and that are being removed from the cluster. A host is dropped from
   * this list once nothing of the cluster remains on it. Omitted when empty.
   */
  readonly leaving?: readonly HostId[]
  /**
   * Hosts that leave the cluster and rejoin it in `role`. `at` is when the change was planned. Until a host
   * has left, `roles` holds its old role; this field is omitted when empty.
   */
  readonly roleChanges?: Readonly<Record<HostId, { readonly role: Role; readonly at: Time }>>
  /**
   * The labels and taints that others had set on a Node when its change of role was planned, and that its new
   * Node gets once. Omitted when empty.
   */
  readonly keptLabels?: Readonly<Record<HostId, { readonly at: Time; readonly entries: readonly string[] }>>
  /**
   * Hosts declared permanently lost, with their former roles. Drover doesn't wait for these hosts, and
   * removes the cluster from any host that returns. Omitted when empty.
   */
  readonly lost?: Readonly<Record<HostId, LostHost>>
  /**
   * Hosts whose existing k3s is adopted while it runs. After adoption they are treated like any other host.
   * Omitted when empty.
   */
  readonly adopts?: readonly HostId[]
  /** The generations of the tokens when a host was adopted on which all users could read one. */
  readonly exposedTokens?: Readonly<Record<'server-token' | 'agent-token', number>>
  /**
   * Hosts that the operator chose to force-drain in this run, deleting pods that can't be evicted. Omitted
   * when empty.
   */
  readonly forced?: readonly HostId[]
  /** Omitted if no volume has to move, and once the run is done. */
  readonly evacuation?: Evacuation
  /** Omitted once the upkeep is done. */
  readonly upkeep?: Upkeep
  /** The claims whose data the operator has given up with this plan. Omitted when empty. */
  readonly discardedClaims?: readonly string[]
  /** The cluster's last restores, oldest first. They outlast their runs. Omitted when empty. */
  readonly restores?: readonly SnapshotRestore[]
  /**
   * Set in the plan that moves a whole etcd cluster to new addresses. `servers` are a majority of the etcd
   * members. `log` is the end of the newest raft log among those servers, which is the first server's log.
   */
  readonly move?: { readonly servers: readonly HostId[]; readonly log: RaftPosition }
  /**
   * The values in the spec that Drover has replaced because hosts moved. A spec that still has the old value
   * gets the new one. Omitted when empty.
   */
  readonly renumbered?: readonly {
    readonly path: readonly string[]
    readonly from: string | readonly string[]
    readonly to: string | readonly string[]
  }[]
  /** Set if k3s runs at the address of the fallback link. `node` still has the host's own address. */
  readonly standalone?: true
  readonly node: Readonly<Record<HostId, ResolvedNode>>
  /**
   * Each host's external address, on an interface other than the node's. Omitted if the spec has no external
   * network.
   */
  readonly external?: Readonly<Record<HostId, { readonly ip: string; readonly iface: string }>>
  /** Host name or address that kubeconfig and SANs use, without scheme and port. */
  readonly apiEndpoint: string
  /** The SHA-256 of the k3s binary and of each image archive, for each architecture in use. */
  readonly artifacts: Readonly<Partial<Record<'amd64' | 'arm64', K3sArtifactHashes>>>
  /**
   * Counts changes to the settings that k3s agents inherit from their servers at startup. Omitted if they
   * never changed.
   */
  readonly shared?: number
  /**
   * How many times each kind of credential was rotated. Every host is brought up to these counts. Omitted if
   * nothing was rotated.
   */
  readonly rotated?: RotationCounts
  /** The revision of each named secret that the spec uses. Omitted when empty. */
  readonly secrets?: Readonly<Record<string, number>>
  /**
   * The spec's `k3s.version` if it is a channel such as `stable` or `v1.36`. The chosen release stays pinned
   * until this value changes. Omitted for an exact release tag.
   */
  readonly versionWord?: string
  /** Set if a template has created the cluster. */
  readonly template?: TemplateRef
  /** The GPU vendor of each host that has a GPU, if the spec asks for GPU support. Omitted when empty. */
  readonly gpus?: Readonly<Record<HostId, string>>
  /** Set if Longhorn's pods outlast the others in a poweroff. */
  readonly storageStopsLast?: true
  /** Omitted without `reserveMemory`. */
  readonly memoryReserves?: Readonly<Record<HostId, MemoryReserve>>
  /** How each add-on's chart is installed. Omitted if there is none, and by releases before 0.7.0. */
  readonly charts?: Readonly<Record<string, ResolvedChart>>
  /**
   * Manifest files that stay as the servers have them, because an automatic run had no approval to change
   * them. The next spec that a person applies ends that. Omitted when empty.
   */
  readonly keptManifests?: readonly string[]
  /** etcd's heartbeat and election timing. Omitted for SQLite. */
  readonly etcd?: EtcdTiming
  /** Omitted if the spec has no firewall. */
  readonly firewall?: ResolvedFirewall
  readonly why: readonly Message[]
}
/** The hashes of the k3s binary and image archives for one architecture. */
export type K3sArtifactHashes = {
  readonly binary: string
  readonly images: readonly { readonly name: string; readonly sha256: string }[]
}

/**
 * What a host keeps from its pods in each role, and the available memory below which its kubelet evicts pods,
 * all in MiB. The reserves are 0 if the user has set one.
 */
export type MemoryReserve = { readonly server: number; readonly agent: number; readonly eviction: number }
