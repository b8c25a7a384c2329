import { type ProxySettings, k3sBinaryAssetName, k3sReleaseUrl } from '@drover/protocol'
import { httpGetWithRetry, isInsecureUrl } from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'
import type { Bundle } from './bundle-index.ts'

/** A CPU architecture, by k3s's name for it. */
export type Arch = 'amd64' | 'arm64'

/** A k3s release file or add-on file that hosts of one architecture need. */
export type ReleaseFile = Readonly<Bundle['files'][number]>

/** A k3s release to download: its version, the base URL of releases, and the proxies to use. */
export type ReleaseSource = {
  readonly version: string
  readonly base: string
  readonly proxies: ProxySettings
}

const namesFor = (arch: Arch): readonly Pick<ReleaseFile, 'name' | 'kind'>[] => [
  { kind: 'k3s', name: k3sBinaryAssetName(arch) },
  { kind: 'images', name: `k3s-airgap-images-${arch}.tar.zst` },
]

const readSums = async ({ version, base, proxies }: ReleaseSource, arch: Arch): Promise<string> => {
  const url = k3sReleaseUrl(base, version, `sha256sum-${arch}.txt`)
  if (isInsecureUrl(url))
    throw new CliError(
      2,
      `${base} doesn't use HTTPS, so a file and its checksum could be modified in transit`,
    )
  const result = await httpGetWithRetry(url, { proxies })
  if ('text' in result) return result.text
  throw new CliError(1, `${url}: ${result.failure}`, {
    remedy:
      result.status === 404
        ? `Check that there is a release ${version}.`
        : 'Run the same command again, or name a mirror with --from URL.',
  })
}

/** Lists a release's binary and image archive for one architecture, with their published checksums. */
export const fetchReleaseFileList = async (
  release: ReleaseSource,
  arch: Arch,
): Promise<readonly ReleaseFile[]> => {
  const sums = new Map(
    [...(await readSums(release, arch)).matchAll(/^([0-9a-f]{64}) [ *](\S+)$/gm)].map(
      ([, sum = '', name = '']) => [name, sum],
    ),
  )
  return namesFor(arch).map(({ name, kind }) => {
    const sha256 = sums.get(name)
    if (sha256 === undefined) throw new CliError(1, `the release ${release.version} has no ${name}`)
    return { name, kind, arch, sha256 }
  })
}
