/**
 * The features of a Drover agent, as one number that only increases. Code checks for a feature by name
 * (`host.capability >= Capability.rotation`), and features released together share a value. Released values
 * never change: a new step, parameter or fact gets a new name with the next release's value.
 */
export const Capability = {
  /**
   * Level 1 (0.1.0, commit 0d90f54): supports clusters on SQLite and etcd, snapshots, restore and the
   * firewall.
   */
  base: 1,

  /**
   * From level 2 (0.1.0, commit 3312bca9), the Drover agent can take over a running k3s, and stop managing it
   * again.
   */
  adoption: 2,
  /**
   * From level 2, the Drover agent can rotate k3s tokens, certificates and keys, and accepts rotated
   * coordinator keys.
   */
  rotation: 2,
  /** From level 2, the Drover agent pins the cluster's CA in the token of a joining node. */
  caPinning: 2,
  /**
   * From level 2, the Drover agent records which revision of the servers' settings a k3s agent was started
   * with.
   */
  sharedSettings: 2,
  /** From level 2, the Drover agent can change a Node's labels and taints without restarting k3s. */
  nodeLabels: 2,
  /** From level 2, the Drover agent can drain a Node for an upgrade or by force, and uncordon it. */
  upgradeDrain: 2,
  /** From level 2, the Drover agent can take a server out of etcd after the server's address has changed. */
  addressChange: 2,
  /**
   * From level 2, the Drover agent can install manifests, the OS packages that add-ons need, and the virtual
   * IP.
   */
  addons: 2,
  /**
   * From level 2, the Drover agent supports firewall rules that differ by interface, and can replace ufw or
   * firewalld.
   */
  firewallInterfaces: 2,

  /** From level 3 (0.2.0), the Drover agent reports its capability level. */
  reportsCapability: 3,
  /**
   * From level 3, the Drover agent reports a running server's k3s tokens, and refuses to replace a token that
   * works.
   */
  tokenRecovery: 3,
  /**
   * From level 3, the Drover agent parses k3s flags exactly as k3s does, and repairs settings that an earlier
   * Drover version damaged while taking over k3s.
   */
  exactAdoption: 3,

  /** From level 4 (0.4.0), the Drover agent runs health checks and diagnoses why k3s isn't up. */
  healthChecks: 4,
  /** From level 4, the Drover agent rolls back a change after which k3s doesn't come up. */
  rollback: 4,
  /** From level 4, the Drover agent reports and repairs what was changed on its host by hand. */
  driftRepair: 4,
  /** From level 4, the Drover agent keeps local volumes and images while its host changes its role. */
  roleChange: 4,

  /** From level 5 (0.5.0), the Drover agent stores copies of backups and of the coordinator's release. */
  backupCopies: 5,
  /** From level 5, the Drover agent runs restore drills. */
  restoreDrills: 5,
  /** From level 5, the Drover agent follows a recovered coordinator to its new address. */
  coordinatorMove: 5,
  /** From level 5, a cluster can be restored onto a host that runs one of its k3s agents. */
  restoreOntoAgent: 5,

  /** From level 6 (0.6.0), the Drover agent issues and revokes personal kubeconfigs. */
  personalKubeconfigs: 6,

  /** From level 7 (0.7.0), the Drover agent accepts every k3s option that its host's policy allows. */
  anyOption: 7,
  /** From level 7, the Drover agent writes the spec's files and `registries.yaml`. */
  specFiles: 7,
  /** From level 7, the Drover agent puts named secrets into files and manifests. */
  namedSecrets: 7,
  /** From level 7, the Drover agent supports dual stack, and Nodes that aren't named after their hosts. */
  cloudNetworks: 7,
  /** From level 7, the Drover agent supports clusters whose CNI isn't flannel. */
  otherCni: 7,
  /** From level 7, the Drover agent supports another data folder and a read-only `/usr`. */
  otherLayouts: 7,
  /** From level 7, the Drover agent reports the files of a k3s that is to be adopted. */
  completeAdoption: 7,
  /** From level 7, the Drover agent follows any Helm chart, and restarts its failed job. */
  anyChart: 7,

  /** From level 8 (0.8.0), the Drover agent updates itself to a signed release. */
  selfUpdate: 8,
  /** From level 8, the Drover agent reboots its host, and cordons or uncordons a Node on request. */
  reboot: 8,
  /** From level 8, the Drover agent installs OS updates, and reports a pending reboot. */
  osUpdates: 8,
  /** From level 8, the Drover agent compacts and defragments etcd, and clears its NOSPACE alarm. */
  etcdMaintenance: 8,

  /**
   * From level 9 (0.12.0), a server's Drover agent inspects its cluster on request, and keeps a replica of
   * each workload ready during a drain.
   */
  workloadChecks: 9,

  /** From level 10 (0.13.0), the Drover agent sends an alert when it can't reach the coordinator. */
  coordinatorWatch: 10,

  /** From level 11 (0.14.0), the Drover agent backs up and restores volumes. */
  volumeBackups: 11,

  /** From level 12 (0.15.0), the Drover agent confirms unchanged facts with a heartbeat. */
  confirmedFacts: 12,
  /** From level 12, the Drover agent tries the standbys as soon as a heartbeat goes unanswered. */
  standbyChecks: 12,

  /** From level 13 (0.16.0), the Drover agent keeps Traefik's CRDs when k3s's Traefik is disabled. */
  traefikCrds: 13,
  /** From level 13 (0.16.0), the Drover agent asks etcd's voters whether its server's member was removed. */
  removalCheck: 13,

  /** From level 14 (0.18.0), a server's Drover agent runs CoreDNS and Traefik on several hosts. */
  failover: 14,
  /** From level 14, a server's Drover agent reports what the loss of a host stops, and lists running Jobs. */
  hostLoss: 14,
  /** From level 14, a server's Drover agent marks the Node of a host that is off as out of service. */
  outOfService: 14,

  /** From level 15 (0.19.0), a server's Drover agent restores its cluster from the log of its etcd member. */
  clusterMove: 15,
  /**
   * From level 15, the firewall admits the local network as admins after a host has moved to another private
   * network.
   */
  movingAdmins: 15,
  /**
   * From level 15, the Drover agent can keep the fallback default route even while the host has a real
   * default route.
   */
  standalone: 15,
  /** From level 15, the Drover agent powers its host off, and lets pods stop before any shutdown. */
  shutdown: 15,

  /** From level 16 (0.20.0), the Drover agent watches the facts that a run waits for. */
  watch: 16,

  /** From level 17 (0.21.0), a reconnecting Drover agent sends only the reports that have changed. */
  reportDigests: 17,

  /** From level 18 (0.22.0), the Drover agent relays connections to its host's Kubernetes API and sshd. */
  relay: 18,

  /** From level 19 (0.24.0), the Drover agent measures a volume before its backup. */
  volumeSizes: 19,

  /**
   * From level 20 (0.25.0), the firewall also filters network cards that it doesn't know, and admins follow a
   * host only on its node interface.
   */
  unknownInterfaces: 20,

  /**
   * From level 21 (0.27.0), it moves volumes, reports where a claim's pods fit and whether they are ready,
   * and stores restic with its copy of the volume backups.
   */
  volumeMoves: 21,

  /**
   * From level 22 (0.28.0), it reports the pods that a memory reserve displaces, names a host's sickness, and
   * fails over from a host that hangs.
   */
  sickHosts: 22,

  /**
   * From level 23 (0.29.0), its firewall admits mDNS and LLMNR, it installs the spec's OS packages, and it
   * issues kubeconfigs that last a year.
   */
  everydayHosts: 23,
  /** From level 24 (0.30.0), it downloads an upgrade and its images ahead of the run. */
  upgradePreparation: 24,

  /**
   * From level 25 (0.32.0), it restarts what has watched a cluster before its restore, loads a dump in a
   * temporary pod, and reports everything that uses a claim.
   */
  workingRestores: 25,

  /**
   * From level 26 (0.33.0), it continues an interrupted restore of a volume, creates an empty one, and
   * reports the room for volumes.
   */
  recoveries: 26,

  /** From level 27 (0.35.0), it pauses a volume's pods for a consistent backup, and leaves out subfolders. */
  pausedBackups: 27,

  /** From level 28 (0.35.0), it backs up and restores CSI and NFS volumes through a pod's mount. */
  mountedVolumes: 28,

  /**
   * From level 29 (0.36.0), it watches workloads, Longhorn volumes and Ingress certificates, reads the
   * kernel's log and the previous boot's, and lets storage pods stop after the others.
   */
  applicationHealth: 29,

  /** From level 30 (0.38.0), it reports the ports that a new firewall has to keep open. */
  safeDefaults: 30,
} as const

/** The capability level of this build's Drover agent. */
export const AGENT_CAPABILITY: number = Math.max(...Object.values(Capability))

const CAPABILITY_ENTRY = /^capability\.([1-9]\d{0,5})$/

/**
 * Encodes the capability level as an entry for the `takes` list in the agent's HELLO handshake message. It
 * can't be a field of its own, because the coordinator of commit 3312bca9 rejects unknown fields but ignores
 * unknown list entries.
 */
export const encodeCapabilityLevel = (capability: number): string => `capability.${String(capability)}`

/**
 * Reads a Drover agent's capability level from its HELLO handshake message. Agents before 0.2.0 don't report
 * one: they are level 2 if they send `takes`, otherwise level 1.
 */
export const readCapabilityLevel = ({
  takes,
}: {
  readonly takes?: readonly string[] | undefined
}): number => {
  if (takes === undefined) return 1
  const reported = takes
    .map((entry) => CAPABILITY_ENTRY.exec(entry)?.[1])
    .find((number) => number !== undefined)
  return reported === undefined ? 2 : Number(reported)
}
