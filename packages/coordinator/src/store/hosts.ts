import type {
  HostFactsMessage,
  HostId,
  Inventory,
  ObservedNode,
  Message,
  InventorySectionName,
  Time,
} from '@drover/protocol'
import type { HelloBody } from '@drover/protocol/wire'
import type { Db } from './db.ts'
import { insertionOrder } from './insertion-order.ts'
import { JSON_DOCUMENTS, JSON_VERSION, parseStoredJson, type StoredJsonRowRef } from './json/index.ts'
import type { Schema } from './schema.ts'

/** Hashed hardware identifiers that distinguish one machine from another. */
export type MachineHashes = HelloBody['machine']

export type HostRow = {
  readonly id: HostId
  readonly name: string
  readonly publicKey: Uint8Array
  readonly sealKey: Uint8Array
  readonly sealSerial: number
  readonly state: Schema['host']['state']
  readonly labels: Readonly<Record<string, string>>
  readonly role: Schema['host']['role']
  readonly clusterLimit: string | null
  readonly tokenId: string | null
  /**
   * Who approved this host while it was in no cluster. The approval lets a template create a cluster on the
   * host, and is cleared when the host joins a cluster.
   */
  readonly admittedBy?: string | undefined
  readonly address: string | null
  readonly hostname: string
  readonly agentVersion: string
  readonly capability: number
  readonly machine: MachineHashes
  readonly bootCount: number
  readonly journalCount: number
  readonly enrolledAt: Time
  readonly lastSeen: Time | null
  readonly findings: readonly Message[]
  readonly inventory: StoredInventory
  readonly facts: StoredFacts | null
}
/**
 * A host's inventory sections with the time each was measured, and its minimum connect time to each other
 * host in microseconds.
 */
export type StoredInventory = {
  readonly sections: Inventory
  readonly seenAt: Readonly<Partial<Record<InventorySectionName, Time>>>
  readonly rttUs?: Readonly<Record<string, number>>
}
/**
 * What a server observed through the Kubernetes API. `nodes` is keyed by name, and null if the complete list
 * isn't known.
 */
export type StoredClusterObservation = {
  readonly ready: boolean
  readonly nodes: Readonly<Record<string, ObservedNode>> | null
}
/** A host's latest facts and when they were read. */
export type StoredFacts = {
  readonly value: {
    readonly facts: HostFactsMessage['facts']
    readonly cluster: StoredClusterObservation | null
  }
  readonly seenAt: Time
  /** How long the host took to read them. */
  readonly readMs?: number
  /** The boot id of the session that reported the facts. */
  readonly boot?: string
}

const toColumns = (row: HostRow): Schema['host'] => ({
  id: row.id,
  name: row.name,
  public_key: Buffer.from(row.publicKey),
  seal_key: Buffer.from(row.sealKey),
  seal_serial: row.sealSerial,
  state: row.state,
  labels: JSON.stringify(row.labels),
  role: row.role,
  cluster_limit: row.clusterLimit,
  token_id: row.tokenId,
  admitted_by: row.admittedBy ?? null,
  address: row.address,
  hostname: row.hostname,
  agent_version: row.agentVersion,
  capability: row.capability,
  machine: JSON.stringify(row.machine),
  boot_count: row.bootCount,
  journal_count: row.journalCount,
  enrolled_at: row.enrolledAt,
  last_seen: row.lastSeen,
  findings: JSON.stringify(row.findings),
  inventory: JSON.stringify(row.inventory),
  facts: row.facts === null ? null : JSON.stringify(row.facts),
  json_version: JSON_VERSION,
})

const refOf = ({ id, json_version }: Schema['host']): StoredJsonRowRef => ({
  table: 'host',
  id,
  version: json_version,
})

const fromColumns = (row: Schema['host']): HostRow => ({
  id: row.id as HostId,
  name: row.name,
  publicKey: new Uint8Array(row.public_key),
  sealKey: new Uint8Array(row.seal_key),
  sealSerial: row.seal_serial,
  state: row.state,
  labels: parseStoredJson(JSON_DOCUMENTS.labels, row.labels, refOf(row)),
  role: row.role,
  clusterLimit: row.cluster_limit,
  tokenId: row.token_id,
  ...(row.admitted_by === null ? {} : { admittedBy: row.admitted_by }),
  address: row.address,
  hostname: row.hostname,
  agentVersion: row.agent_version,
  capability: row.capability,
  machine: parseStoredJson(JSON_DOCUMENTS.machine, row.machine, refOf(row)),
  bootCount: row.boot_count,
  journalCount: row.journal_count,
  enrolledAt: row.enrolled_at,
  lastSeen: row.last_seen,
  findings: parseStoredJson(JSON_DOCUMENTS.findings, row.findings, refOf(row)),
  inventory: parseStoredJson(JSON_DOCUMENTS.inventory, row.inventory, refOf(row)),
  facts: row.facts === null ? null : parseStoredJson(JSON_DOCUMENTS.facts, row.facts, refOf(row)),
})

/** Reads all hosts, including revoked ones. */
export const readHosts = async (db: Db): Promise<HostRow[]> =>
  (await db.selectFrom('host').selectAll().orderBy(insertionOrder('host')).execute()).map(fromColumns)

/** One host by its raw public key, or null. */
export const readHostByKey = async (db: Db, publicKey: Uint8Array): Promise<HostRow | null> => {
  const row = await db
    .selectFrom('host')
    .selectAll()
    .where('public_key', '=', Buffer.from(publicKey))
    .executeTakeFirst()
  return row === undefined ? null : fromColumns(row)
}

/** Inserts a host or replaces all of its columns. */
export const writeHost = async (db: Db, row: HostRow): Promise<void> => {
  const columns = toColumns(row)
  await db
    .insertInto('host')
    .values(columns)
    .onConflict((on) => on.column('id').doUpdateSet(columns))
    .execute()
}
