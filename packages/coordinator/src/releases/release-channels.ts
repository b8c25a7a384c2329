import { K3sVersionSchema, type ProxySettings, proxySettingsFromEnv } from '@drover/protocol'
import { expandShorthand, type UpstreamLookup } from '@drover/protocol/spec'
import { isInsecureUrl } from '@drover/protocol/node'
import { httpGetWithTimeout, describeFetchError, readResponseText } from './http-get.ts'
import type { ReleaseClientOptions } from './release-checksums.ts'

/** The k3s channel server, which serves each channel at `<base>/<channel>`. */
const UPSTREAM_CHANNELS_URL = 'https://update.k3s.io/v1-release/channels'

const TIMEOUT_MS = 3000
const FAILURE_CACHE_MS = 30_000

/** Resolves a k3s channel (`stable`, `latest`, `v1.36`) to its current release. */
export type ReleaseChannels = { readonly read: (channel: string) => Promise<UpstreamLookup> }

/** Returns the channel server's base URL: the configured one, or else the mirror's, or else upstream's. */
export const channelServerUrlOf = (settings: {
  readonly releaseBase?: string | undefined
  readonly channelBase?: string | undefined
}): string =>
  settings.channelBase ??
  (settings.releaseBase === undefined
    ? UPSTREAM_CHANNELS_URL
    : `${settings.releaseBase.replace(/\/+$/, '')}/channels`)

/**
 * Resolves channels as the k3s install script does: the server redirects to the release page, whose URL ends
 * with the tag. A mirror may respond with the tag itself. Failures are cached for 30 s.
 */
export const createReleaseChannels = ({
  base,
  now,
  limitMs = TIMEOUT_MS,
  proxies = proxySettingsFromEnv({}),
}: ReleaseClientOptions): ReleaseChannels => {
  const failed = new Map<string, { readonly at: number; readonly answer: UpstreamLookup }>()
  const read = async (channel: string): Promise<UpstreamLookup> => {
    const url = `${base.replace(/\/+$/, '')}/${channel}`
    const before = failed.get(url)
    if (before !== undefined && now() - before.at <= FAILURE_CACHE_MS) return before.answer
    const result = await fetchChannel(url, limitMs, proxies)
    if (result.version === null) failed.set(url, { at: now(), answer: result })
    else failed.delete(url)
    return result
  }
  return {
    read: async (channel) => {
      const result = await read(channel)
      if (result.version !== null || result.failure !== NOT_FOUND_FAILURE || channel === 'stable')
        return result
      const { version } = await read('stable')
      return version === null ? result : { ...result, stable: version }
    },
  }
}

const NOT_FOUND_FAILURE = 'it returned 404'

/** Extracts the k3s release tag from the end of a text or URL. */
const tagIn = (text: string): string | null =>
  K3sVersionSchema.safeParse(expandShorthand('k3s.version', text)).data ?? null

const fetchChannel = async (
  url: string,
  limitMs: number,
  proxies: ProxySettings,
): Promise<UpstreamLookup> => {
  const failed = (failure: string): UpstreamLookup => ({ url, version: null, failure })
  if (isInsecureUrl(url)) return failed("it isn't trusted over plain http")
  try {
    const endsAt = ({ href }: URL): boolean => tagIn(href) !== null
    const result = await httpGetWithTimeout(new URL(url), { limitMs, proxies, endsAt })
    const page = tagIn(result.headers.location ?? '')
    if (page === null && result.statusCode === 200) {
      const version = tagIn(await readResponseText(result))
      return version === null ? failed('it named no release') : { url, version }
    }
    result.destroy()
    return page === null ? failed(`it returned ${String(result.statusCode)}`) : { url, version: page }
  } catch (error) {
    return failed(describeFetchError(error, limitMs))
  }
}
