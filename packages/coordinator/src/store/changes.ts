import type { Event } from '@drover/protocol'
import type { CachedBackup } from '../core/backups/choose-backups.ts'
import { type ApiTokenRow, writeApiToken } from './auth/api-tokens.ts'
import { type ClusterRow, deleteCluster, writeCluster } from './clusters.ts'
import {
  type BackupName,
  deleteBackupRow,
  deleteEarlierBackupRow,
  type EarlierClusterBackup,
  writeBackupRow,
} from './backups/backups.ts'
import type { Db } from './db.ts'
import { appendEvent, type NewEvent } from './events.ts'
import { insertScheduledJob } from './backups/scheduled-jobs.ts'
import { type PlanDiscard, markPlanDiscarded, unlistPlan } from './plan-notes.ts'
import { type PlanApproval, markPlanApproved } from './plans.ts'
import { type HostRow, writeHost } from './hosts.ts'
import { type JoinTokenUse, spendJoinToken } from './auth/join-tokens.ts'
import { type OrderRow, writeOrder } from './orders.ts'
import { type RequestRow, writeRequest } from './requests.ts'
import { type RolloutChange, writeRollout } from './rollouts.ts'
import { type RunRow, writeRun } from './runs.ts'
import { replaceSecret, type SecretRow, writeSecret } from './secrets.ts'
import { type Fence, type Setting, writeFence, writeSetting } from './settings.ts'
import { type TargetChange, type TemplateChange, writeTarget, writeTemplate } from './templates.ts'
import { type GraceChange, writeGracePeriods } from './backups/grace-periods.ts'
import { type ClusterWaits, writeWaits } from './waits.ts'
import { transact } from './transact.ts'
import { type ShutdownChange, writeShutdown } from './shutdowns.ts'

/** The row type for each kind of change. Each row is the complete new value. */
export type ChangeRows = {
  /** Spends one use of a join token. If it is used up or no longer valid, the whole commit fails. */
  readonly tokenUses: JoinTokenUse
  /** Plan approvals. If a plan was already approved, the whole commit fails. */
  readonly approvals: PlanApproval
  readonly discards: PlanDiscard
  /** The IDs of plans that no longer await approval. */
  readonly stalePlans: string
  readonly settings: Setting
  /** An existing secret is never overwritten. */
  readonly secrets: SecretRow
  readonly replacedSecrets: SecretRow
  /** A revoked host is removed from the in-memory state. */
  readonly hosts: HostRow
  readonly clusters: ClusterRow
  readonly runs: RunRow
  readonly fences: Fence
  readonly orders: OrderRow
  /** Results of the jobs that hosts ran on their own schedule. */
  readonly scheduledJobs: OrderRow
  readonly requests: RequestRow
  readonly rollouts: RolloutChange
  readonly templates: TemplateChange
  readonly targets: TargetChange
  readonly waits: ClusterWaits
  readonly gracePeriods: GraceChange
  readonly shutdowns: ShutdownChange
  /** Complete snapshot backups. */
  readonly backups: CachedBackup
  readonly deletedCopies: BackupName
  readonly deletedEarlierCopies: EarlierClusterBackup
  readonly apiTokens: ApiTokenRow
  /** The names of clusters to delete. */
  readonly deletedClusters: string
}

/** The rows to write, by kind, and the events to emit with them. */
export type Changes = { readonly [N in keyof ChangeRows]?: readonly ChangeRows[N][] } & {
  readonly events?: readonly NewEvent[]
}

/** Kinds are written in this order, and their rows in the order given. */
const WRITERS: { readonly [N in keyof ChangeRows]: (trx: Db, row: ChangeRows[N]) => Promise<void> } = {
  tokenUses: spendJoinToken,
  approvals: markPlanApproved,
  discards: markPlanDiscarded,
  stalePlans: unlistPlan,
  settings: writeSetting,
  secrets: writeSecret,
  replacedSecrets: replaceSecret,
  hosts: writeHost,
  clusters: writeCluster,
  runs: writeRun,
  fences: writeFence,
  orders: writeOrder,
  scheduledJobs: insertScheduledJob,
  requests: writeRequest,
  rollouts: writeRollout,
  templates: writeTemplate,
  targets: writeTarget,
  waits: writeWaits,
  gracePeriods: writeGracePeriods,
  shutdowns: writeShutdown,
  backups: writeBackupRow,
  deletedCopies: deleteBackupRow,
  deletedEarlierCopies: deleteEarlierBackupRow,
  apiTokens: writeApiToken,
  deletedClusters: deleteCluster,
}
const CHANGE_KINDS = Object.keys(WRITERS) as readonly (keyof ChangeRows)[]

const write = async <N extends keyof ChangeRows>(
  trx: Db,
  kind: N,
  rows: readonly ChangeRows[N][],
): Promise<void> => {
  for (const row of rows) await WRITERS[kind](trx, row)
}

/** Writes changes in one transaction, and returns the events with their sequence numbers. */
export const writeChanges = (db: Db, changes: Changes): Promise<readonly Event[]> =>
  transact(db, async (trx) => {
    for (const kind of CHANGE_KINDS) await write(trx, kind, changes[kind] ?? [])
    const events: Event[] = []
    for (const event of changes.events ?? []) events.push(await appendEvent(trx, event))
    return events
  })
