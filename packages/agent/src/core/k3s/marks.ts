import { type Claim, ClaimSchema, type Held, HeldSchema, Sha256Schema } from '@drover/protocol'
import * as z from 'zod'
import { jsonAs } from '../parse/json-as.ts'

const InstalledSchema = z.strictObject({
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
export type Installed = z.infer<typeof InstalledSchema>

const StartedSchema = z.strictObject({
  binary: Sha256Schema,
  settings: Sha256Schema,
  before: z.string().max(64),
  cursor: z.string().max(400),
  order: z.string().max(64),
  version: z.string().max(64).optional(),
  shared: z.int().optional(),
  certificates: z.int().optional(),
  pods: z.array(z.string().max(64)).optional(),
})
/**
 * Records what k3s was last started with (/var/lib/drover/k3s-started.json). It is written just before the
 * start.
 * - `before`: systemd's invocation ID at that time. A different ID means that the start happened.
 * - `cursor`: the end of the unit's log at that time.
 * - `version`: the binary's version. Older Drover agents omit it.
 * - `shared`: on a k3s agent, the revision of the settings inherited from the servers. Omitted for the first.
 * - `certificates`: the number of certificate rotations. Omitted if none.
 * - `pods`: for an upgrade, the UIDs of the pods that were ready beforehand.
 */
export type Started = z.infer<typeof StartedSchema>

const HeldMarkSchema = z.strictObject({
  held: HeldSchema,
  earlier: z.array(z.string().regex(/^[0-9a-f]{12}$/)).max(64),
})
/**
 * Records which generation of each cluster token and key this host has (/var/lib/drover/k3s-held.json).
 * `earlier` holds the first 12 hex digits of the SHA-256 of previous server tokens, which older snapshots
 * need.
 */
export type HeldMark = Readonly<z.infer<typeof HeldMarkSchema>>

/**
 * Parses k3s-held.json. If it is missing or corrupt, the host is assumed to have the first generation of each
 * credential.
 */
export const parseHeld = (text: string): HeldMark => jsonAs(HeldMarkSchema, text) ?? { held: {}, earlier: [] }

const byKind = (held: Held): Held =>
  Object.fromEntries(Object.entries(held).toSorted(([a], [b]) => (a < b ? -1 : 1)))

/** Serializes k3s-held.json with sorted keys, so that equal values give identical text. */
export const renderHeld = ({ held, earlier }: HeldMark): string =>
  `${JSON.stringify({ held: byKind(held), earlier })}\n`

/** Parses claim.json. Returns null if it is invalid. */
export const parseClaim = (text: string): Claim | null => jsonAs(ClaimSchema, text)
/** Parses k3s-installed.json. Returns null if it is corrupt. */
export const parseInstalled = (text: string): Installed | null => jsonAs(InstalledSchema, text)
/** Parses k3s-started.json. Returns null if it is corrupt. */
export const parseStarted = (text: string): Started | null => jsonAs(StartedSchema, text)
/** Serializes a marker file as one line of JSON. */
export const renderMark = (mark: Claim | Installed | Started): string => `${JSON.stringify(mark)}\n`

/**
 * The current SHA-256 of the k3s binary and of all settings that need a restart, plus the unit's current
 * invocation ID. `earlier` holds the settings digests as older Drover agents computed them.
 */
export type OnDisk = {
  readonly binary: string | null
  readonly settings: string
  readonly earlier: readonly string[]
  readonly invocation: string
}

/**
 * The minimum revisions of server-provided settings and of certificates that k3s must run with. An omitted
 * value accepts any revision.
 */
export type Revisions = { readonly shared?: number | undefined; readonly certificates?: number | undefined }

const hasRevisions = (started: Started, { shared = 0, certificates = 0 }: Revisions): boolean =>
  (started.shared ?? 0) >= shared && (started.certificates ?? 0) >= certificates

/**
 * Returns true if k3s was last started with the binary and settings now on disk, and with the required
 * revisions.
 */
export const isCurrent = (started: Started | null, now: OnDisk, wanted: Revisions = {}): boolean =>
  started !== null &&
  hasRevisions(started, wanted) &&
  started.binary === now.binary &&
  [now.settings, ...now.earlier].includes(started.settings) &&
  started.before !== now.invocation
