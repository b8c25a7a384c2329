import * as z from 'zod'
import { Sha256Schema, TimeSchema } from '../base/ids.ts'
import { textDigest } from '../text/text-digest.ts'

// The schemas are functions, so that the resident Drover agent builds them only when it gets an update.

const archSchema = () => z.enum(['amd64', 'arm64'])
export const fileNameSchema = () => z.string().regex(/^\w[\w.+-]{0,63}$/)
const fileFields = () => ({ name: fileNameSchema(), bytes: z.int().min(1), sha256: Sha256Schema })

/** The public half of a release key. */
export const releaseKeySchema = () => z.string().regex(/^drvr1_[a-z2-7]{56}$/)
const signatureSchema = () => z.string().regex(/^[\w-]{86}$/)

/** The files of the Drover agent for one architecture, including Node. */
export const agentReleaseSchema = () =>
  z.object({
    arch: archSchema(),
    version: z.string().regex(/^\d+\.\d+\.\d+[\w.+-]{0,40}$/),
    files: z.array(z.object(fileFields())).min(1).max(32),
  })
export type AgentRelease = z.infer<ReturnType<typeof agentReleaseSchema>>

/** The manifest that the release key signs. Hosts refuse the manifest after `expiresAt`. */
export const releaseManifestSchema = () =>
  z.object({
    signedAt: TimeSchema,
    expiresAt: TimeSchema,
    releases: z.array(agentReleaseSchema()).min(1).max(8),
  })
export type ReleaseManifest = z.infer<ReturnType<typeof releaseManifestSchema>>

export const signedReleaseSchema = () =>
  z.strictObject({
    manifest: z.string().max(16_384).describe('JSON; the signature covers exactly these bytes'),
    key: releaseKeySchema(),
    signature: signatureSchema(),
  })
export type SignedRelease = z.infer<ReturnType<typeof signedReleaseSchema>>

export const MAX_KEY_ROTATIONS = 64

/** Statements in which a release key names its successor, oldest first. */
export const keyRotationsSchema = () =>
  z
    .array(z.strictObject({ from: releaseKeySchema(), to: releaseKeySchema(), signature: signatureSchema() }))
    .max(MAX_KEY_ROTATIONS)
export type KeyRotation = z.infer<ReturnType<typeof keyRotationsSchema>>[number]

/**
 * The `release` of an entry in agent-bundles.json. Each file is a gzip member of its own in the archive, so a
 * host can download only those that have changed. `gzip` is that member's place, size and hash.
 */
export const bundledReleaseSchema = () => {
  const gzip = z.object({ offset: z.int().min(0), bytes: z.int().min(1), sha256: Sha256Schema })
  return agentReleaseSchema().extend({ files: z.array(z.object({ ...fileFields(), gzip })) })
}
export type BundledRelease = z.infer<ReturnType<typeof bundledReleaseSchema>>

/** Drops the details of how the files are packed, because those differ between builds of the same release. */
export const toAgentRelease = ({ arch, version, files }: AgentRelease): AgentRelease => ({
  arch,
  version,
  files: files.map(({ name, bytes, sha256 }) => ({ name, bytes, sha256 })),
})

/** The SHA-256 of the release's files as `sha256sum` lists them. */
export const releaseDigestOf = ({ files }: Pick<AgentRelease, 'files'>): string =>
  textDigest(
    files
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
      .map(({ name, sha256 }) => `${sha256}  ${name}\n`)
      .join(''),
  )

/** `<version>-<hash>`, which is also the name of the release's folder on a host. */
export const releaseIdOf = (release: Pick<AgentRelease, 'version' | 'files'>): string =>
  `${release.version}-${releaseDigestOf(release).slice(0, 12)}`

export const versionOfReleaseId = (id: string): string => id.replace(/-[0-9a-f]{12}$/, '')

/** Compares the numbers of two versions. A pre-release comes before its release. */
export const compareVersions = (a: string, b: string): number => {
  const partsOf = (version: string): readonly number[] => {
    const [, major, minor, patch, dash] = /^(\d+)\.(\d+)\.(\d+)(-?)/.exec(version) ?? []
    return [...[major, minor, patch].map((part) => Number(part ?? 0)), dash === '-' ? 0 : 1]
  }
  const right = partsOf(b)
  return (
    partsOf(a)
      .map((part, at) => part - (right[at] ?? 0))
      .find((difference) => difference !== 0) ?? 0
  )
}
