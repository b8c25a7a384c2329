import { type Artifact, k3sBinaryAssetName, K3sVersionSchema } from '@drover/protocol'
import { versionAliasIn } from '@drover/protocol/spec'
import type { Context } from '../../fleet/context.ts'
import { binaryHashFromChecksums } from '../../hosts/releases/find-artifacts.ts'
import { prefetchFiles } from '../../hosts/releases/share-releases.ts'
import { findRelease } from './read-spec.ts'

/**
 * Starts the download of a k3s binary before its plan exists. `version` is a tag or an alias. Returns the
 * binary's hash, or null if upstream has none; the plan says why.
 */
export const prefetchRelease = async (
  context: Context,
  { version: wanted, arch }: Pick<Artifact, 'version' | 'arch'>,
): Promise<string | null> => {
  const alias = versionAliasIn({ k3s: { version: wanted } })
  const found = alias && (await findRelease(context, alias, { approved: null, upgrade: false }))
  const version = K3sVersionSchema.safeParse(found?.version ?? wanted).data
  if (version === undefined) return null
  const sha256 = binaryHashFromChecksums((await context.releases.read(version, arch)).text ?? '', arch)
  if (sha256 !== null)
    await prefetchFiles(context, null, [{ version, name: k3sBinaryAssetName(arch), sha256 }])
  return sha256
}
