import { createReadStream, type ReadStream } from 'node:fs'
import { DroverError } from '@drover/protocol'
import {
  type BundledRelease,
  releaseDigestOf,
  releaseIdOf,
  type ReleaseManifest,
  type SignedRelease,
} from '@drover/protocol/agent-update'
import { openSignedRelease } from '@drover/protocol/node'
import type { Context } from '../../fleet/context.ts'
import type { Assets } from '../../system/assets.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'

export type OwnAgent = BundledRelease & { readonly id: string }

/** The coordinator's Drover agent, by architecture. */
export const bundledAgentReleasesOf = memoizeByIdentity(
  ({ bundles }: Assets): ReadonlyMap<string, OwnAgent> =>
    new Map(
      bundles.flatMap(({ release }) =>
        release === undefined ? [] : [[release.arch, { ...release, id: releaseIdOf(release) }] as const],
      ),
    ),
)

/** Opens one compressed file of an agent archive by its hash, or returns null. */
export const openAgentFile = (
  { bundles }: Assets,
  sha256: string,
): { readonly bytes: number; readonly stream: ReadStream } | null => {
  for (const { path, release } of bundles) {
    const { gzip } = release?.files.find((file) => file.gzip.sha256 === sha256) ?? {}
    if (gzip === undefined) continue
    const stream = createReadStream(path, { start: gzip.offset, end: gzip.offset + gzip.bytes - 1 })
    return { bytes: gzip.bytes, stream }
  }
  return null
}

export const manifestOf = memoizeByIdentity((signed: SignedRelease): ReleaseManifest | null =>
  openSignedRelease(signed),
)

const digestOf = memoizeByIdentity(releaseDigestOf)

/** Returns why hosts can't be updated with this signature now, or null if they can. */
export const signatureFault = (
  { assets, wallTime }: Pick<Context, 'assets' | 'wallTime'>,
  signed: SignedRelease,
): DroverError | null => {
  const manifest = manifestOf(signed)
  if (manifest === null) return new DroverError('update.signature', "the release's signature isn't valid")
  const other = manifest.releases.find((release) => {
    const own = bundledAgentReleasesOf(assets).get(release.arch)
    return own?.version !== release.version || digestOf(own) !== digestOf(release)
  })
  if (other !== undefined)
    return new DroverError(
      'update.release',
      `the signature is for ${releaseIdOf(other)} (${other.arch}), which isn't the coordinator's Drover agent`,
    )
  return wallTime() < manifest.expiresAt
    ? null
    : new DroverError(
        'update.expired',
        `the signature expired at ${new Date(manifest.expiresAt).toISOString()}`,
      )
}
