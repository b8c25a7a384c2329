import type { Schema } from './schema.ts'

/**
 * What a database restore does with one kind of record.
 *
 * - `keep`: the backup's records are used as they are, because nothing acts on them unchecked.
 * - `pause`: open ones come back stopped, and a person continues or cancels each.
 * - `report`: `drover recovery` lists them before the confirmation. Removed ones stay removed where the file
 *   `removed` records that.
 */
export type RestorePolicy = 'keep' | 'pause' | 'report'

/** Settings are listed by the part of their key before any slash. */
export const SETTING_RESTORE_POLICIES = {
  'agent-updates': 'report',
  'backup-hosts': 'report',
  'backup-targets': 'report',
  mutes: 'report',
  'recovery-keys': 'report',
  // Its orders expire, and its task waits for the confirmation.
  'etcd-defrag': 'keep',
  // The file `removed` lists the revoked ones.
  kubeconfigs: 'keep',
  // Deletions wait for the confirmation.
  'copies-to-delete': 'keep',
  'deleted-backups': 'keep',
  // A restore raises the epoch, and records itself.
  epoch: 'keep',
  'epoch-seen': 'keep',
  'is-backup': 'keep',
  restore: 'keep',
  superseded: 'keep',
  takeover: 'keep',
  // Observations and bookkeeping, which are renewed.
  'agent-update': 'keep',
  'api-level': 'keep',
  'backup-holders': 'keep',
  boots: 'keep',
  'copies-have-own-keys': 'keep',
  'copies-reencrypt-after': 'keep',
  drills: 'keep',
  foretold: 'keep',
  'free-space': 'keep',
  'holder-urls': 'keep',
  'join-token-pin': 'keep',
  'legacy-backups-until': 'keep',
} as const satisfies Readonly<Record<string, RestorePolicy>>

export type SettingName = keyof typeof SETTING_RESTORE_POLICIES

export const TABLE_RESTORE_POLICIES = {
  run: 'pause',
  orders: 'pause',
  rollout: 'pause',
  receiver: 'report',
  // Specs, members and secrets are compared with what the hosts report.
  cluster: 'report',
  host: 'report',
  secret: 'report',
  // The file `removed` lists the revoked ones.
  api_token: 'keep',
  join_token: 'keep',
  // These act only through a run, a rollout, a token or a new approval.
  forecast: 'keep',
  forecast_note: 'keep',
  request: 'keep',
  rollout_item: 'keep',
  session: 'keep',
  wait: 'keep',
  // Files are checked against the disk.
  artifact: 'keep',
  copy: 'keep',
  // History and counters.
  audit: 'keep',
  cluster_identity: 'keep',
  event: 'keep',
  fence: 'keep',
  idempotency: 'keep',
  token_spend: 'keep',
} as const satisfies Readonly<Record<Exclude<keyof Schema, 'setting'>, RestorePolicy>>

type Policies = typeof SETTING_RESTORE_POLICIES & typeof TABLE_RESTORE_POLICIES

/** The kinds of records with a policy. The code that carries it out must name each of them. */
export type KindsWithPolicy<P extends RestorePolicy> = {
  readonly [K in keyof Policies]: Policies[K] extends P ? K : never
}[keyof Policies]
