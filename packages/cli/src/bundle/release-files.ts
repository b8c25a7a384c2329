import { type Proxies, releaseFile, releaseUrl } from '@drover/protocol'
import { followRedirects, isPlain } from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'

/** A CPU architecture, by k3s's name for it. */
export type Arch = 'amd64' | 'arm64'

/** A k3s release file or add-on file that hosts of one architecture need. */
export type ReleaseFile = {
  readonly name: string
  readonly kind: 'k3s' | 'images' | 'chart'
  readonly arch: Arch
  readonly sha256: string
}

/** A k3s release to download: its version, the base URL of releases, and the proxies to use. */
export type Release = { readonly version: string; readonly base: string; readonly proxies: Proxies }

const LIMIT = 30_000

const namesFor = (arch: Arch): readonly Pick<ReleaseFile, 'name' | 'kind'>[] => [
  { kind: 'k3s', name: releaseFile(arch) },
  { kind: 'images', name: `k3s-airgap-images-${arch}.tar.zst` },
]

const readSums = async ({ version, base, proxies }: Release, arch: Arch): Promise<string> => {
  const url = releaseUrl(base, version, `sha256sum-${arch}.txt`)
  if (isPlain(url))
    throw new CliError(2, `${base} has no HTTPS: anybody on the way could change a file and its checksum`)
  const answer = await followRedirects(new URL(url), {
    proxies,
    headers: { 'accept-encoding': 'identity', 'user-agent': 'drover' },
    timeoutMs: LIMIT,
    signal: AbortSignal.timeout(LIMIT),
  }).catch((error: unknown) => {
    throw new CliError(1, `${url}: ${error instanceof Error ? error.message : String(error)}`)
  })
  if (answer.statusCode === 200) return Buffer.concat(await answer.toArray()).toString()
  answer.destroy()
  throw new CliError(1, `${url} returned ${String(answer.statusCode)}`, {
    remedy: `Check that there is a release ${version}.`,
  })
}

/** Lists a release's binary and image archive for one architecture, with their published checksums. */
export const filesOf = async (release: Release, arch: Arch): Promise<readonly ReleaseFile[]> => {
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
