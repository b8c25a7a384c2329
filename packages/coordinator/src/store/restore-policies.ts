import type { Schema } from './schema.ts'
import type { RestorePolicy, SettingName, SETTINGS } from './setting-table.ts'

export const TABLE_RESTORE_POLICIES = {
  run: 'pause',
  orders: 'pause',
  rollout: 'pause',
  receiver: 'report',
  // Specs, members and secrets are compared with what the hosts report.
  cluster: 'report',
  host: 'report',
  secret: 'report',
  // Revoked tokens stay revoked, because the data directory's file `removed` lists them.
  api_token: 'keep',
  join_token: 'keep',
  // These records take effect only through a run, a rollout, a token or a new approval.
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

type Policies = {
  readonly [K in SettingName]: (typeof SETTINGS)[K]['restore']
} & typeof TABLE_RESTORE_POLICIES

/**
 * The kinds of records that have restore policy `P`. The code that implements the policy must name each of
 * these kinds.
 */
export type KindsWithPolicy<P extends RestorePolicy> = {
  readonly [K in keyof Policies]: Policies[K] extends P ? K : never
}[keyof Policies]
