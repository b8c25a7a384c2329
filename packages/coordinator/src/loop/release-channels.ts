import { K3sVersionSchema, type Proxies, proxiesIn } from '@drover/protocol'
import { shorthandMeant } from '../core/spec/meant/shorthands.ts'
import type { Upstream } from '../core/spec/release/choose-release.ts'
import { isPlain } from '@drover/protocol/node'
import { askBriefly, reasonOf, textOf } from './ask-briefly.ts'
import type { ReleaseSumsOptions } from './release-sums.ts'

/** The k3s channel server, which serves each channel at `<base>/<channel>`. */
const CHANNELS = 'https://update.k3s.io/v1-release/channels'

const LIMIT = 3000
const FORGET = 30_000

/** Resolves a k3s channel (`stable`, `latest`, `v1.36`) to its current release. */
export type ReleaseChannels = { readonly read: (channel: string) => Promise<Upstream> }

/** Returns the channel server's base URL: the configured one, or else the mirror's, or else upstream's. */
export const channelBaseOf = (settings: {
  readonly releaseBase?: string | undefined
  readonly channelBase?: string | undefined
}): string =>
  settings.channelBase ??
  (settings.releaseBase === undefined ? CHANNELS : `${settings.releaseBase.replace(/\/+$/, '')}/channels`)

/**
 * Resolves channels as the k3s install script does: the server redirects to the release page, whose URL ends
 * with the tag. A mirror may respond with the tag itself. Failures are cached for 30 s.
 */
export const createReleaseChannels = ({
  base,
  now,
  limitMs = LIMIT,
  proxies = proxiesIn({}),
}: ReleaseSumsOptions): ReleaseChannels => {
  const failed = new Map<string, { readonly at: number; readonly answer: Upstream }>()
  const read = async (channel: string): Promise<Upstream> => {
    const url = `${base.replace(/\/+$/, '')}/${channel}`
    const before = failed.get(url)
    if (before !== undefined && now() - before.at <= FORGET) return before.answer
    const answer = await ask(url, limitMs, proxies)
    if (answer.version === null) failed.set(url, { at: now(), answer })
    else failed.delete(url)
    return answer
  }
  return {
    read: async (channel) => {
      const answer = await read(channel)
      if (answer.version !== null || answer.failure !== MISSING || channel === 'stable') return answer
      const { version } = await read('stable')
      return version === null ? answer : { ...answer, stable: version }
    },
  }
}

const MISSING = 'it returned 404'

/** Extracts the k3s release tag from the end of a text or URL. */
const tagIn = (text: string): string | null =>
  K3sVersionSchema.safeParse(shorthandMeant('k3s.version', text)).data ?? null

const ask = async (url: string, limitMs: number, proxies: Proxies): Promise<Upstream> => {
  const failed = (failure: string): Upstream => ({ url, version: null, failure })
  if (isPlain(url)) return failed("it isn't believed over plain http")
  try {
    const endsAt = ({ href }: URL): boolean => tagIn(href) !== null
    const answer = await askBriefly(new URL(url), { limitMs, proxies, endsAt })
    const page = tagIn(answer.headers.location ?? '')
    if (page === null && answer.statusCode === 200) {
      const version = tagIn(await textOf(answer))
      return version === null ? failed('it named no release') : { url, version }
    }
    answer.destroy()
    return page === null ? failed(`it returned ${String(answer.statusCode)}`) : { url, version: page }
  } catch (error) {
    return failed(reasonOf(error, limitMs))
  }
}
