/**
 * The features of a Drover agent, as one number that only increases. Code checks for a feature by name
 * (`host.capability >= Capability.rotation`), and features released together share a value. Released values
 * never change: a new step, parameter or fact gets a new name with the next release's value.
 */
export const Capability = {
  /** 1 (0.1.0, commit 0d90f54): clusters on SQLite and etcd, snapshots, restore and the firewall. */
  base: 1,

  /** 2 (0.1.0, commit 3312bca9): adopts a running k3s, and releases it again. */
  adoption: 2,
  /** 2: rotates k3s tokens, certificates and keys, and follows a rotation of the coordinator's keys. */
  rotation: 2,
  /** 2: pins the cluster's CA in the token of a joining node. */
  caPinning: 2,
  /** 2: records which revision of its servers' settings a k3s agent was started with. */
  sharedSettings: 2,
  /** 2: changes labels and taints of Nodes without a restart of k3s. */
  nodeLabels: 2,
  /** 2: drains a Node for an upgrade or by force, and uncordons it. */
  upgradeDrain: 2,
  /** 2: leaves etcd when the server's address has changed. */
  addressChange: 2,
  /** 2: manifests, the packages that add-ons need, and the virtual IP. */
  addons: 2,
  /** 2: firewall rules that differ by interface, and replacing ufw or firewalld. */
  firewallInterfaces: 2,

  /** 3 (0.2.0): reports this number. */
  reportsCapability: 3,
  /** 3: reports the tokens of a running server, and refuses to replace a token that works. */
  tokenRecovery: 3,
  /** 3: parses the flags of k3s as k3s does, and finds and repairs what an earlier adoption damaged. */
  exactAdoption: 3,
} as const

/** The capability level of this build's Drover agent. */
export const AGENT_CAPABILITY: number = Math.max(...Object.values(Capability))

const ENTRY = /^capability\.([1-9]\d{0,5})$/

/**
 * Encodes the capability level as an entry of HELLO's `takes` list. The coordinator of commit 3312bca9 parses
 * HELLO strictly and would reject a new field, but it ignores unknown list entries.
 */
export const capabilityEntry = (capability: number): string => `capability.${String(capability)}`

/**
 * Reads the capability level from a HELLO. Agents before 0.2.0 don't report one: they are level 2 if they
 * send `takes`, otherwise level 1.
 */
export const capabilityOf = ({ takes }: { readonly takes?: readonly string[] | undefined }): number => {
  if (takes === undefined) return 1
  const reported = takes.map((entry) => ENTRY.exec(entry)?.[1]).find((number) => number !== undefined)
  return reported === undefined ? 2 : Number(reported)
}
