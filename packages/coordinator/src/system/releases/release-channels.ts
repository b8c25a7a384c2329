import { K3sVersionSchema } from '@drover/protocol'
import { expandShorthand, type UpstreamLookup } from '@drover/protocol/spec'
import { httpGetWithRetry, isInsecureUrl, type LookupOptions } from '@drover/protocol/node'
import type { ReleaseClientOptions } from './release-checksums.ts'

/** The k3s channel server, which serves each channel at `<base>/<channel>`. */
const UPSTREAM_CHANNELS_URL = 'https://update.k3s.io/v1-release/channels'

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
 * with the tag. A mirror may respond with the tag itself.
 */
export const createReleaseChannels = ({ base, ...options }: ReleaseClientOptions): ReleaseChannels => {
  const read = (channel: string): Promise<UpstreamLookup> =>
    fetchChannel(`${base.replace(/\/+$/, '')}/${channel}`, options)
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
const RELEASE_PAGE = /\/tag\/([\w.+%-]{1,64})$/

/** Extracts the k3s release tag from the end of a text or URL. */
const tagIn = (text: string): string | null =>
  K3sVersionSchema.safeParse(expandShorthand('k3s.version', text)).data ?? null

const fetchChannel = async (url: string, options: LookupOptions): Promise<UpstreamLookup> => {
  const failed = (failure: string): UpstreamLookup => ({ url, version: null, failure })
  if (isInsecureUrl(url)) return failed("it isn't trusted over plain http")
  const endsAt = ({ href, pathname }: URL): boolean => tagIn(href) !== null || RELEASE_PAGE.test(pathname)
  const result = await httpGetWithRetry(url, { ...options, endsAt })
  if ('failure' in result) return failed(result.failure)
  const version = tagIn(result.location) ?? tagIn(result.text)
  if (version !== null) return { url, version }
  const tag = RELEASE_PAGE.exec(result.location.replaceAll(/%2b/gi, '+'))?.[1]
  return failed(
    tag === undefined ? 'it named no release' : `it named ${tag}, which isn't a final release of k3s`,
  )
}
