import { createMessage, type Finding, type HostId, type Time } from '@drover/protocol'
import type { DatabaseRestoreRecord, SupersededRecord, TakeoverRecord } from '../../store/setting-values.ts'

/** The last attempt to read the tokens of a cluster from one of its servers. */
export type TokenReadAttempt = {
  readonly order: string
  readonly host: HostId
  readonly at: Time
  readonly count: number
  /** The outcome of reading the tokens, or null while the server hasn't answered. */
  readonly result: 'taken' | { readonly error: string } | null
}

/** The state of recovery from a database restore or a takeover. The maps aren't stored. */
export type RecoveryState = {
  restore: DatabaseRestoreRecord | null
  /** The last attempt to read each cluster's k3s tokens from a server, by cluster name. */
  readonly tokenReads: Map<string, TokenReadAttempt>
  /**
   * Hosts that the restored database still lists, but that were removed after its backup. They may never
   * connect again.
   */
  removedMembers: ReadonlySet<HostId>
  takeover: TakeoverRecord | null
  superseded: SupersededRecord | null
  isRehearsal: boolean
  /** The URLs at which a recovered coordinator would run on the hosts that hold the coordinator's backups. */
  holderUrls: readonly string[]
  /** When each host that belongs with another coordinator was last let in. */
  readonly redirects: Map<HostId, Time>
}

export const emptyRecoveryState = (): RecoveryState => ({
  restore: null,
  tokenReads: new Map(),
  removedMembers: new Set(),
  takeover: null,
  superseded: null,
  isRehearsal: false,
  holderUrls: [],
  redirects: new Map(),
})

/** True once another coordinator has taken over. This one must then change no host and no backup. */
export const isSuperseded = ({ recovery }: { readonly recovery: RecoveryState }): boolean =>
  recovery.superseded !== null

/** True for a copy that was restored beside the real coordinator. It only reads from the targets. */
export const isRehearsal = ({ recovery }: { readonly recovery: RecoveryState }): boolean =>
  recovery.isRehearsal

/** Returns the finding that this coordinator is superseded, or an empty list. */
export const findSuperseded = ({ recovery }: { readonly recovery: RecoveryState }): readonly Finding[] => {
  if (recovery.superseded === null) return []
  const address = recovery.superseded.endpoints.join(', ') || 'an unknown address'
  return [{ level: 'asks', said: createMessage('finding.superseded', { address }), on: [] }]
}

/** True from a restore of the coordinator's database until an admin confirms it. */
export const isDbRestoreUnconfirmed = ({ recovery }: { readonly recovery: RecoveryState }): boolean =>
  recovery.restore?.confirmed === null

/**
 * While a database restore is unconfirmed, returns a finding that names the command to confirm it. Otherwise
 * returns an empty list.
 */
export const findUnconfirmedDbRestore = (state: { readonly recovery: RecoveryState }): readonly Finding[] =>
  isDbRestoreUnconfirmed(state)
    ? [{ level: 'asks', said: createMessage('finding.restore-unconfirmed'), on: [] }]
    : []
