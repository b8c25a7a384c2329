import * as z from 'zod'
import { Sha256Schema } from '../base/ids.ts'

/** Where a host stores copies of backups and the coordinator's release. */
export const HOST_COPY_LAYOUT = {
  copies: '/var/lib/drover/backups',
  releases: '/var/lib/drover/coordinator-release',
  /** A symlink to the complete release. */
  release: '/var/lib/drover/coordinator-release/current',
  command: '/usr/local/bin/drover-coordinator',
} as const

/** The most copies that a host stores for one coordinator, so that their list fits in one report. */
export const MAX_HOST_COPIES = 96

/**
 * The API path from which a host downloads a file, or to which it uploads one. The file's SHA-256 is appended
 * to the path.
 */
export const HOST_COPY_FILES_PATH = '/backups/files'

export const installationIdSchema = () =>
  z
    .string()
    .regex(/^[0-9a-f]{16}$/)
    .describe("the coordinator's id in its manifests")

/** Matches what `backupPathOf` returns. */
export const copyPathSchema = () =>
  z
    .string()
    .regex(/^[0-9a-f]{16}\/(?:coordinator|clusters\/[a-z0-9][a-z0-9.-]{0,127})\/\d{8}T\d{6}Z-[0-9a-f]{12}$/)

export const copyPathsSchema = () => z.array(copyPathSchema()).max(MAX_HOST_COPIES).readonly()

export const copyBudgetSchema = () =>
  z.int().min(0).nullable().describe('bytes; null: 10 % of the disk, and at most 5 GB')

export const copyListSchema = () =>
  z.strictObject({
    fingerprint: z.string().max(64).nullable().describe('the fact `backupCopies` at the time of the list'),
    copies: z
      .array(
        z.strictObject({
          path: copyPathSchema(),
          bytes: z.int().min(0),
          manifest: Sha256Schema.describe("of the manifest's file"),
        }),
      )
      .max(MAX_HOST_COPIES)
      .readonly(),
    release: Sha256Schema.nullable().describe("of the release's checksum list"),
    usedBytes: z.int().min(0),
  })

/** What a host reports about the copies that it stores for one coordinator. */
export type HostCopyList = z.infer<ReturnType<typeof copyListSchema>>

export type ReleaseFile = { readonly name: string; readonly bytes: number; readonly sha256: string }

/** Renders a release's files as `sha256sum` lists them. The hash of this text identifies the release. */
export const renderReleaseChecksums = (files: readonly ReleaseFile[]): string =>
  files.map(({ name, sha256 }) => `${sha256}  ${name}\n`).join('')
