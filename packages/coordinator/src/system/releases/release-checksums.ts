import { k3sReleaseUrl } from '@drover/protocol'
import { httpGetWithRetry, isInsecureUrl, type LookupOptions } from '@drover/protocol/node'

const MAX_CACHE_ENTRIES = 64

/** A release's SHA-256 checksum list, or the reason why it couldn't be read, with its URL. */
export type ChecksumList = {
  readonly url: string
  readonly text: string | null
  readonly failure: string | null
}

/** Fetches the checksum lists of k3s releases. */
export type ReleaseChecksums = {
  readonly read: (version: string, arch: string) => Promise<ChecksumList>
  /** Lists the images of a release's packaged components, or returns null if that list can't be read. */
  readonly readImages: (version: string) => Promise<readonly string[] | null>
  /** The URL of another file of a release, on the same server. */
  readonly urlOf: (version: string, file: string) => string
}

export type ReleaseClientOptions = LookupOptions & { readonly base: string }

/**
 * Fetches and caches a release's `sha256sum-<arch>.txt` (k3s docs, "installation"). A failure isn't cached,
 * because the user may have fixed its cause.
 */
export const createReleaseChecksums = ({ base, ...options }: ReleaseClientOptions): ReleaseChecksums => {
  const cache = new Map<string, Promise<ChecksumList>>()
  return {
    urlOf: (version, file) => k3sReleaseUrl(base, version, file),
    readImages: async (version) => {
      const result = await httpGetWithRetry(k3sReleaseUrl(base, version, 'k3s-images.txt'), options)
      return 'failure' in result ? null : result.text.match(/^\w[\w.:/-]{1,200}$/gm)
    },
    read: async (version, arch) => {
      const url = k3sReleaseUrl(base, version, `sha256sum-${arch}.txt`)
      const cached = cache.get(url)
      if (cached !== undefined) return cached
      if (cache.size >= MAX_CACHE_ENTRIES) cache.clear()
      const pending = fetchChecksums(url, options)
      cache.set(url, pending)
      const sums = await pending
      if (sums.text === null) cache.delete(url)
      return sums
    },
  }
}

const fetchChecksums = async (url: string, options: LookupOptions): Promise<ChecksumList> => {
  const failed = (failure: string): ChecksumList => ({ url, text: null, failure })
  if (isInsecureUrl(url)) return failed("checksums aren't trusted over plain http")
  const result = await httpGetWithRetry(url, options)
  if ('failure' in result)
    return failed(
      result.status === 404 ? `${result.failure}, so that release isn't published there` : result.failure,
    )
  return /^[0-9a-f]{64} /m.test(result.text)
    ? { url, text: result.text, failure: null }
    : failed('it has no checksums')
}
