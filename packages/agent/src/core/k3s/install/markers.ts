import {
  type ClusterClaim,
  ClusterClaimSchema,
  type CredentialGenerations,
  CredentialGenerationsSchema,
  Sha256Schema,
} from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../json.ts'

const InstalledMarkerSchema = z.strictObject({
  version: z.string().max(64),
  sha256: Sha256Schema,
  bytes: z.int(),
  modifiedMs: z.int(),
  links: z.array(z.string().max(200)).max(8),
  images: z.record(z.string().max(128), Sha256Schema),
})
/**
 * Records the k3s that Drover installed (/var/lib/drover/k3s-installed.json). The hash is valid while the
 * binary keeps this size and modification time (Unix ms). `links` lists the links that Drover created.
 */
export type K3sInstallRecord = z.infer<typeof InstalledMarkerSchema>

const StartedMarkerSchema = z.strictObject({
  binary: Sha256Schema,
  settings: Sha256Schema,
  before: z.string().max(64),
  cursor: z.string().max(400),
  order: z.string().max(64),
  version: z.string().max(64).optional(),
  shared: z.int().optional(),
  certificates: z.int().optional(),
  pods: z.array(z.string().max(64)).optional(),
  deployments: z.array(z.string().max(64)).optional(),
})
/**
 * Records what k3s was last started with (/var/lib/drover/k3s-started.json). It is written just before the
 * start.
 *
 * - `before`: systemd's invocation ID at that time. A different ID means that the start happened.
 * - `cursor`: the end of the unit's log at that time.
 * - `version`: the binary's version. Older Drover agents omit it.
 * - `shared`: on a k3s agent, the revision of the settings inherited from the servers. Omitted for the first.
 * - `certificates`: the number of certificate rotations. Omitted if none.
 * - `pods`: for an upgrade, the UIDs of the pods that were ready beforehand.
 * - `deployments`: for a server's upgrade, the packaged Deployments that were available beforehand.
 */
export type K3sStartRecord = z.infer<typeof StartedMarkerSchema>

const CredentialsMarkerSchema = z.strictObject({
  held: CredentialGenerationsSchema,
  earlier: z.array(z.string().regex(/^[0-9a-f]{12}$/)).max(64),
})
/**
 * Records which version of each rotatable cluster token and key this host has
 * (/var/lib/drover/k3s-held.json). `earlier` lists the previous server tokens, which older snapshots need.
 * Each is given as the first 12 hex digits of its SHA-256.
 */
export type CredentialsMarker = Readonly<z.infer<typeof CredentialsMarkerSchema>>

/**
 * Parses k3s-held.json. If it is missing or corrupt, the host is assumed to have the first generation of each
 * credential.
 */
export const parseCredentialsMarker = (text: string): CredentialsMarker =>
  parseJsonAs(CredentialsMarkerSchema, text) ?? { held: {}, earlier: [] }

const sortByKind = (held: CredentialGenerations): CredentialGenerations =>
  Object.fromEntries(Object.entries(held).toSorted(([a], [b]) => (a < b ? -1 : 1)))

/** Serializes k3s-held.json with sorted keys, so that equal values give identical text. */
export const renderCredentialsMarker = ({ held, earlier }: CredentialsMarker): string =>
  `${JSON.stringify({ held: sortByKind(held), earlier })}\n`

/** Parses claim.json, the host's record of which cluster it belongs to. Returns null if it is invalid. */
export const parseClaim = (text: string): ClusterClaim | null => parseJsonAs(ClusterClaimSchema, text)
/** Parses k3s-installed.json. Returns null if it is corrupt. */
export const parseK3sInstallRecord = (text: string): K3sInstallRecord | null =>
  parseJsonAs(InstalledMarkerSchema, text)
/** Parses k3s-started.json. Returns null if it is corrupt. */
export const parseK3sStartRecord = (text: string): K3sStartRecord | null =>
  parseJsonAs(StartedMarkerSchema, text)
/**
 * Serializes one of the host's state files (cluster membership, k3s install or k3s start) as one line of
 * JSON.
 */
export const renderStateFile = (marker: ClusterClaim | K3sInstallRecord | K3sStartRecord): string =>
  `${JSON.stringify(marker)}\n`

/**
 * What is installed now: the SHA-256 of the k3s binary, the SHA-256 of the settings that only apply after a
 * restart, and the unit's systemd invocation ID. `earlier` is the same settings digest in the formats of
 * older Drover agents.
 */
export type InstalledK3sState = {
  readonly binary: string | null
  readonly settings: string
  readonly earlier: readonly string[]
  readonly invocation: string
}

/**
 * The minimum revisions that k3s must run with: `shared` for the settings that a k3s agent inherits from the
 * servers, and `certificates` for the number of certificate rotations. An omitted value accepts any
 * revision.
 */
export type RequiredK3sRevisions = {
  readonly shared?: number | undefined
  readonly certificates?: number | undefined
}

const hasRevisions = (
  started: K3sStartRecord,
  { shared = 0, certificates = 0 }: RequiredK3sRevisions,
): boolean => (started.shared ?? 0) >= shared && (started.certificates ?? 0) >= certificates

/**
 * Returns true if k3s was last started with the binary and settings now on disk, and with the required
 * revisions.
 */
export const isRunningK3sUpToDate = (
  started: K3sStartRecord | null,
  now: InstalledK3sState,
  wanted: RequiredK3sRevisions = {},
): boolean =>
  started !== null &&
  hasRevisions(started, wanted) &&
  started.binary === now.binary &&
  [now.settings, ...now.earlier].includes(started.settings) &&
  started.before !== now.invocation

const FileHashesSchema = z.record(z.string().max(200), z.array(Sha256Schema).max(4))

/**
 * The hashes of the k3s files that Drover wrote, by path (/var/lib/drover/k3s-files.json). A file has two
 * hashes while a token rotation is replacing it.
 */
export type FileHashes = Readonly<Record<string, readonly string[]>>

/** Parses k3s-files.json. Empty if it is missing, as on a host that an older Drover set up, or corrupt. */
export const parseFileHashes = (text: string): FileHashes => parseJsonAs(FileHashesSchema, text) ?? {}

export const renderFileHashes = (hashes: FileHashes): string => `${JSON.stringify(hashes)}\n`

/**
 * Removes the keys that the move from SQLite to etcd adds to the drop-in. The planner compares these keys
 * separately.
 */
export const withoutEtcdKeys = (dropIn: string): string =>
  dropIn.replaceAll(/^(?:server|cluster-init|etcd-[a-z-]+):.*\n(?: {2}- .*\n)*/gm, '')

const FileRecordSchema = z.object({
  files: z.record(
    z.string(),
    z.object({
      sha256: Sha256Schema,
      secrets: z.record(z.string(), z.int()).optional(),
      onDisk: Sha256Schema,
    }),
  ),
  stamp: Sha256Schema.optional(),
})

/**
 * Records the spec's files on this host (/var/lib/drover/spec-files.json).
 *
 * - `sha256` and `secrets`: as in the order.
 * - `onDisk`: the hash of the file itself. It may cover a secret, so it is never reported.
 * - `stamp`: part of the digest of k3s's settings. It changes whenever k3s must restart to read the files,
 *   and stays when Drover only takes over a file that k3s has read.
 */
export type FileRecord = z.infer<typeof FileRecordSchema>

export const parseFileRecord = (text: string): FileRecord =>
  parseJsonAs(FileRecordSchema, text) ?? { files: {} }

export const renderFileRecord = (record: FileRecord): string => `${JSON.stringify(record)}\n`
