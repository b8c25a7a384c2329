import type { Event } from '@drover/protocol'
import type { KnownCopy } from '../core/copies/choose-copies.ts'
import { type ApiTokenRow, writeApiToken } from './api-tokens.ts'
import { type ClusterRow, deleteCluster, writeCluster } from './clusters.ts'
import { type CopyPlace, deleteCopy, deleteEarlierCopy, type EarlierCopy, writeCopy } from './copies.ts'
import type { Db } from './db.ts'
import { appendEvent, type NewEvent } from './events.ts'
import { insertFiring } from './firings.ts'
import { type Discard, discardForecast } from './forecast-notes.ts'
import { type Approval, approveForecast } from './forecasts.ts'
import { type HostRow, writeHost } from './hosts.ts'
import { type JoinTokenUse, spendJoinToken } from './join-tokens.ts'
import { type OrderRow, writeOrder } from './orders.ts'
import { type RequestRow, writeRequest } from './requests.ts'
import { type RunRow, writeRun } from './runs.ts'
import { replaceSecret, type SecretRow, writeSecret } from './secrets.ts'
import { type Fence, type Setting, writeFence, writeSetting } from './settings.ts'
import { type ClusterWaits, writeWaits } from './waits.ts'

/** What can be changed, each row whole as it is from now on. */
export type Rows = {
  /** One use less of a join token; where none is left, or it is no longer good, nothing is changed. */
  readonly tokenUses: JoinTokenUse
  /** Approvals of forecasts; where one was approved before nothing is changed. */
  readonly approvals: Approval
  readonly discards: Discard
  readonly settings: Setting
  /** A secret that is there already stays. */
  readonly secrets: SecretRow
  readonly replacedSecrets: SecretRow
  /** A host that is revoked leaves the world. */
  readonly hosts: HostRow
  readonly clusters: ClusterRow
  readonly runs: RunRow
  readonly fences: Fence
  readonly orders: OrderRow
  /** How orders ended that a host gave itself. */
  readonly firings: OrderRow
  readonly requests: RequestRow
  readonly waits: ClusterWaits
  /** Copies of snapshots that are here, whole. */
  readonly copies: KnownCopy
  readonly deletedCopies: CopyPlace
  readonly deletedEarlierCopies: EarlierCopy
  readonly apiTokens: ApiTokenRow
  /** Clusters that are forgotten, by name. */
  readonly deletedClusters: string
}

/** Rows by noun, and what is told of it all. */
export type Changes = { readonly [N in keyof Rows]?: readonly Rows[N][] } & {
  readonly events?: readonly NewEvent[]
}

/** Nouns are written in this order, and their rows in the order that they are given in. */
const WRITERS: { readonly [N in keyof Rows]: (trx: Db, row: Rows[N]) => Promise<void> } = {
  tokenUses: spendJoinToken,
  approvals: approveForecast,
  discards: discardForecast,
  settings: writeSetting,
  secrets: writeSecret,
  replacedSecrets: replaceSecret,
  hosts: writeHost,
  clusters: writeCluster,
  runs: writeRun,
  fences: writeFence,
  orders: writeOrder,
  firings: insertFiring,
  requests: writeRequest,
  waits: writeWaits,
  copies: writeCopy,
  deletedCopies: deleteCopy,
  deletedEarlierCopies: deleteEarlierCopy,
  apiTokens: writeApiToken,
  deletedClusters: deleteCluster,
}
const NOUNS = Object.keys(WRITERS) as readonly (keyof Rows)[]

const write = async <N extends keyof Rows>(trx: Db, noun: N, rows: readonly Rows[N][]): Promise<void> => {
  for (const row of rows) await WRITERS[noun](trx, row)
}

/** Writes changes, inside a transaction; returns the events with their numbers. */
export const writeChanges = async (trx: Db, changes: Changes): Promise<readonly Event[]> => {
  for (const noun of NOUNS) await write(trx, noun, changes[noun] ?? [])
  const events: Event[] = []
  for (const event of changes.events ?? []) events.push(await appendEvent(trx, event))
  return events
}
