import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'

/**
 * The status of the agent's connection to the coordinator, read by the installer and by operators on the
 * host.
 */
export type AgentStatus = {
  readonly state: 'connecting' | 'pending' | 'enrolled' | 'refused'
  readonly message: string
  /** The host's id at the coordinator. Its name there may differ from its hostname. */
  readonly id?: string
}

/** The host name and both key fingerprints, for the operator to compare with those on the coordinator. */
export type StatusIdentity = {
  readonly name: string
  readonly hostKey: string
  readonly coordinatorKey: string
}

/**
 * Replaces the status file. It lives on a tmpfs, so nothing is synced, and a full tmpfs must not stop the
 * agent.
 */
export const writeStatusFile = (
  path: string,
  state: AgentStatus,
  identity: Partial<StatusIdentity> = {},
): void => {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 })
    writeFileSync(`${path}.new`, `${JSON.stringify({ ...state, ...identity })}\n`, { mode: 0o644 })
    renameSync(`${path}.new`, path)
  } catch {
    // Best effort: the session matters more than the status file.
  }
}
