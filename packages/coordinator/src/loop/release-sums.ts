import { type Proxies, proxiesIn, releaseUrl } from '@drover/protocol'
import { isPlain } from '@drover/protocol/node'
import { askBriefly, reasonOf, textOf } from './ask-briefly.ts'

const LIMIT = 3000
const FORGET = 30_000
const MOST = 64

/** A release's SHA-256 checksum list, or the reason why it couldn't be read, with its URL. */
export type Sums = { readonly url: string; readonly text: string | null; readonly failure: string | null }

/** Fetches the checksum lists of k3s releases. */
export type ReleaseSums = { readonly read: (version: string, arch: string) => Promise<Sums> }

/** The base URL, a clock in milliseconds, and the timeout per request (default 3 s). */
export type ReleaseSumsOptions = {
  readonly base: string
  readonly now: () => number
  readonly limitMs?: number
  readonly proxies?: Proxies | undefined
}

/**
 * Fetches and caches a release's `sha256sum-<arch>.txt` (k3s docs, "installation"). Failures are cached for
 * 30 s, so that planning again without a network doesn't wait again.
 */
export const createReleaseSums = ({
  base,
  now,
  limitMs = LIMIT,
  proxies = proxiesIn({}),
}: ReleaseSumsOptions): ReleaseSums => {
  const known = new Map<string, { readonly at: number; readonly sums: Promise<Sums>; failed: boolean }>()
  return {
    read: async (version, arch) => {
      const url = releaseUrl(base, version, `sha256sum-${arch}.txt`)
      const before = known.get(url)
      if (before !== undefined && !(before.failed && now() - before.at > FORGET)) return before.sums
      const entry = { at: now(), sums: fetchSums(url, limitMs, proxies), failed: false }
      if (known.size >= MOST) known.clear()
      known.set(url, entry)
      const sums = await entry.sums
      entry.failed = sums.text === null
      return sums
    },
  }
}

const fetchSums = async (url: string, limitMs: number, proxies: Proxies): Promise<Sums> => {
  if (isPlain(url)) return { url, text: null, failure: "checksums aren't believed over plain http" }
  try {
    const answer = await askBriefly(new URL(url), { limitMs, proxies })
    if (answer.statusCode === 200) return { url, text: await textOf(answer), failure: null }
    answer.destroy()
    return { url, text: null, failure: `it returned ${String(answer.statusCode)}` }
  } catch (error) {
    return { url, text: null, failure: reasonOf(error, limitMs) }
  }
}
