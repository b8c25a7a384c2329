import { type ProxySettings, proxySettingsFromEnv, k3sReleaseUrl } from '@drover/protocol'
import { isInsecureUrl } from '@drover/protocol/node'
import { httpGetWithTimeout, describeFetchError, readResponseText } from './http-get.ts'

const TIMEOUT_MS = 3000
const FAILURE_CACHE_MS = 30_000
const MAX_CACHE_ENTRIES = 64

/** A release's SHA-256 checksum list, or the reason why it couldn't be read, with its URL. */
export type ChecksumList = {
  readonly url: string
  readonly text: string | null
  readonly failure: string | null
}

/** Fetches the checksum lists of k3s releases. */
export type ReleaseChecksums = { readonly read: (version: string, arch: string) => Promise<ChecksumList> }

/** The base URL, a clock in milliseconds, and the timeout per request (default 3 s). */
export type ReleaseClientOptions = {
  readonly base: string
  readonly now: () => number
  readonly limitMs?: number
  readonly proxies?: ProxySettings | undefined
}

/**
 * Fetches and caches a release's `sha256sum-<arch>.txt` (k3s docs, "installation"). Failures are cached for
 * 30 s, so that planning again without a network doesn't wait again.
 */
export const createReleaseChecksums = ({
  base,
  now,
  limitMs = TIMEOUT_MS,
  proxies = proxySettingsFromEnv({}),
}: ReleaseClientOptions): ReleaseChecksums => {
  const cache = new Map<
    string,
    { readonly at: number; readonly sums: Promise<ChecksumList>; failed: boolean }
  >()
  return {
    read: async (version, arch) => {
      const url = k3sReleaseUrl(base, version, `sha256sum-${arch}.txt`)
      const cached = cache.get(url)
      if (cached !== undefined && !(cached.failed && now() - cached.at > FAILURE_CACHE_MS)) return cached.sums
      const entry = { at: now(), sums: fetchChecksums(url, limitMs, proxies), failed: false }
      if (cache.size >= MAX_CACHE_ENTRIES) cache.clear()
      cache.set(url, entry)
      const sums = await entry.sums
      entry.failed = sums.text === null
      return sums
    },
  }
}

const fetchChecksums = async (
  url: string,
  limitMs: number,
  proxies: ProxySettings,
): Promise<ChecksumList> => {
  if (isInsecureUrl(url)) return { url, text: null, failure: "checksums aren't trusted over plain http" }
  try {
    const response = await httpGetWithTimeout(new URL(url), { limitMs, proxies })
    if (response.statusCode === 200) return { url, text: await readResponseText(response), failure: null }
    response.destroy()
    return { url, text: null, failure: `it returned ${String(response.statusCode)}` }
  } catch (error) {
    return { url, text: null, failure: describeFetchError(error, limitMs) }
  }
}
