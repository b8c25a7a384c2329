import type { ApiRole, AuditEntry, Request } from '@drover/protocol'
import type { Generated } from 'kysely'
import type { RunKind, RunOrigin } from '../core/run/purpose.ts'

type Json = string
/** The version of the JSON in a row's columns; see `json/upgrades.ts`. */
type JsonVersionColumn = { json_version: number }
/**
 * The UID of the cluster that `cluster` names, filled in by a trigger. Null if there is no cluster or it
 * isn't created yet.
 */
type ClusterUidColumn = { cluster_uid?: string | null | undefined }
type Hosts = JsonVersionColumn & {
  id: string
  name: string
  public_key: Buffer
  seal_key: Buffer
  seal_serial: number
  state: 'pending' | 'active' | 'suspended' | 'revoked'
  labels: Json
  role: 'server' | 'agent' | 'any'
  cluster_limit: string | null
  token_id: string | null
  admitted_by: string | null
  address: string | null
  hostname: string
  agent_version: string
  capability: number
  machine: Json
  boot_count: number
  journal_count: number
  enrolled_at: number
  last_seen: number | null
  findings: Json
  inventory: Json
  facts: Json | null
}
type JoinTokens = JsonVersionColumn & {
  id: string
  public_key: Buffer
  uses_left: number
  role: 'server' | 'agent' | 'any'
  cluster: string | null
  cidrs: Json
  labels: Json
  approve: 'auto' | 'manual'
  replaces: string | null
  creator_role: ApiRole
  created_by: string
  created_with: string | null
  created_at: number
  expires_at: number
  revoked_at: number | null
}
type ApiTokens = {
  id: string
  digest: Buffer
  role: ApiRole
  owner: string
  created_at: number
  expires_at: number
  revoked_at: number | null
  cluster: string | null
  created_by: string | null
  created_with: string | null
  rotated_from: string | null
  ssh: 0 | 1
}
type Orders = JsonVersionColumn & {
  id: string
  run_id: string | null
  request_id: string | null
  cluster: string
  host_id: string
  kind: string
  action_key: string
  class: string
  change_host: string | null
  attempt: number
  state: Json
  bytes: Buffer
  signature: Buffer
  created_at: number
  ended_at: number | null
}
type Requests = JsonVersionColumn & {
  id: string
  kind: Request['kind']
  cluster: string
  params: Json
  asked_by: string
  asked_at: number
  state: 'open' | 'done' | 'refused' | 'withdrawn'
  message: string | null
  answer: string | null
}

/** The database's tables and columns, as Kysely types. */
export type Schema = {
  setting: JsonVersionColumn & { key: string; value: Json }
  host: Hosts
  join_token: JoinTokens & ClusterUidColumn
  token_spend: { token_id: string; host_id: string; at: number }
  api_token: ApiTokens & ClusterUidColumn
  cluster: JsonVersionColumn & {
    name: string
    uid: string
    revision: number
    generation: number
    spec: Json
    settled: Json
    created_at: number
    spec_run: string | null
  }
  /** Every cluster that exists or has existed, with the sequence numbers of its first event and audit entry. */
  cluster_identity: {
    seq: Generated<number>
    uid: string
    name: string
    deleted_at: number | null
    first_event: Generated<number>
    first_audit: Generated<number>
  }
  secret: { id: string; boxed: Buffer; created_at: number }
  forecast: ClusterUidColumn &
    JsonVersionColumn & {
      id: string
      cluster: string
      hash: string
      bytes: Buffer
      created_at: number
      created_by: string
      approved_at: number | null
      approved_by: string | null
      /** Why the plan isn't waiting for approval: 1 if it changes nothing or was discarded, 2 for a dry run. */
      quiet?: 0 | 1 | 2 | undefined
      base_revision: string | null
    }
  run: ClusterUidColumn &
    JsonVersionColumn & {
      id: string
      cluster: string
      forecast_id: string
      new_forecast_id: string | null
      changed_hosts: Json | null
      state: Json
      spent: Json
      approved_by: string
      started_at: number
      ended_at: number | null
      planned: number | null
      kind: RunKind
      origin: RunOrigin
    }
  orders: Orders & ClusterUidColumn
  request: Requests & ClusterUidColumn
  wait: { cluster: string; key: string; since: number }
  fence: { resource: string; value: number }
  artifact: {
    sha256: string
    name: string
    kind: 'k3s' | 'images' | 'agent' | 'chart' | 'restic'
    version: string
    arch: 'amd64' | 'arm64'
    size: number
    added_at: number
    imported_by: string | null
  }
  copy: {
    cluster: string
    name: string
    sha256: string
    host_id: string | null
    word: 'asked' | 'shared' | 'alone'
  }
  event: JsonVersionColumn & {
    seq: Generated<number>
    at: number
    cluster: string | null
    host: string | null
    run: string | null
    said: Json
  }
  /** A plan's metadata: its spec as submitted, and who discarded it. */
  forecast_note: JsonVersionColumn & { id: string; spec: Json | null; discarded_by: string | null }
  /** Login sessions of the web page. The cookie and the key are stored as SHA-256 digests. */
  session: {
    cookie: string
    key: string
    token_id: string
    wall: 0 | 1
    since: number
    input_at: number
    ends_at: number
  }
  audit: AuditEntry
  receiver: JsonVersionColumn & { name: string; shown: Json; boxed: Buffer; notices: Json }
  rollout: JsonVersionColumn & {
    id: string
    created_at: number
    approved_at: number | null
    ended_at: number | null
    body: Json
  }
  rollout_item: JsonVersionColumn & {
    rollout_id: string
    name: string
    state: string
    cluster_uid: string | null
    forecast_id: string | null
    body: Json
  }
  idempotency: { key: string; principal: string; digest: string; status: number; body: string; at: number }
}
