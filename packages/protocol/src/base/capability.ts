/**
 * The oldest capability level that the coordinator works with, that of 0.41.0. A Drover agent below it still
 * connects, and gets only the steps that update it. A host may be off for months, so the handshake and those
 * steps never change.
 */
export const CAPABILITY_FLOOR = 32

/** From this level (0.8.0), a Drover agent updates itself. An older one needs a join command. */
export const SELF_UPDATE_CAPABILITY = 8

/**
 * The features of a Drover agent above the floor, as one number that only increases. Code checks for a
 * feature by name, and features released together share a value. Released values never change: a new step,
 * parameter or fact gets a new name with the next release's value. When the floor reaches a name, it goes
 * with its checks.
 */
export const Capability = {
  /**
   * From level 33 (0.42.0), a snapshot's restore keeps CSI volumes, hides old folders and ends revoked
   * access.
   */
  currentAfterRestore: 33,
  /** From level 33 (0.42.0), it makes a small shadow copy on a disk that is nearly full. */
  smallShadowCopies: 33,
  /** From level 33 (0.42.0), it makes Helm keep a release's claims, and reports on Traefik's values. */
  chartChanges: 33,
  /** From level 33 (0.42.0), it carries a Node's labels and taints over a change of role. */
  keptLabels: 33,
  /** From level 33 (0.42.0), neither a cluster's nor a namespace's restore starts one-time work. */
  heldWork: 33,
  /** From level 33 (0.42.0), it keeps and reports the revision of the spec that it has applied. */
  appliedRevision: 33,
} as const

/** The capability level of this build's Drover agent. */
export const AGENT_CAPABILITY: number = Math.max(CAPABILITY_FLOOR, ...Object.values<number>(Capability))

export const isBelowFloor = ({ capability }: { readonly capability: number }): boolean =>
  capability < CAPABILITY_FLOOR

const CAPABILITY_ENTRY = /^capability\.([1-9]\d{0,5})$/

/**
 * Encodes the capability level as an entry for the `takes` list in the agent's HELLO handshake message. It
 * isn't a field of its own, because the handshake never changes.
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
