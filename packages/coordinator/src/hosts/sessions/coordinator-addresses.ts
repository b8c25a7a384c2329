// Tells hosts where the coordinator is, and where a recovered one may appear.
import { isIPv6 } from 'node:net'
import { isDeepStrictEqual } from 'node:util'
import type { HostId } from '@drover/protocol'
import { signEpochStatement } from '@drover/protocol/node'
import { coordinatorUrlSchema, type HelloBody, type SignedEpochStatement } from '@drover/protocol/wire'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { type HubSession, takesMessage } from '../../fleet/hub/index.ts'
import { urlsOf, knownCoordinatorsOf } from '../../fleet/leadership/coordinators.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import { isSuperseded } from '../../fleet/state/recovery.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import { hasSeenLaterTerm } from '../../fleet/leadership/epochs.ts'
import { mapYielding } from '../../system/map-yielding.ts'

type RedirectDeps = Pick<Context, 'state' | 'epoch' | 'now' | 'wallTime'>
type Deps = RedirectDeps & Pick<Context, 'keys' | 'settings'>

const MAX_ENDPOINTS = 16
const MAX_HOLDER_URLS = 8
/**
 * After the coordinator starts, the hosts that hold its backups (holders) get this long to confirm their
 * copies. Until then, no holder's URL is dropped.
 */
const CONFIRMATION_MS = 300_000
const REDIRECT_INTERVAL_MS = 300_000

export const epochStatementOf = memoizeByIdentity(
  ({ epoch, settings, keys }: Pick<Context, 'epoch' | 'settings' | 'keys'>): SignedEpochStatement =>
    signEpochStatement({ epoch, endpoints: settings.advertise }, keys),
)

const urlAt = ({ settings }: Deps, address: string): string =>
  `https://${isIPv6(address) ? `[${address}]` : address}:${String(settings.listen.port)}`

/** Sends the addresses to search and the signed epoch. If that fails, the host gets them when it reconnects. */
export const sendTakeoverInfo = (context: Deps, session: HubSession): void => {
  if (!takesMessage(session, 'takeover.keep')) return
  const holders = session.state === 'pending' ? [] : context.state.recovery.holderUrls
  const standbys = urlsOf([...knownCoordinatorsOf(context.state).values()].slice(1))
  const fallbacks = [...[...standbys, ...holders].slice(0, MAX_ENDPOINTS - 1), urlAt(context, '127.0.0.1')]
  session
    .send('takeover.keep', { fallbacks, signed: epochStatementOf(context), standbys })
    .catch(() => undefined)
}

/** Returns the holders' addresses as the coordinator sees them, followed by their node addresses. */
const currentHolderUrls = (context: Deps): readonly string[] => {
  const { state } = context
  const holders = [...state.backupLocations.values()]
    .filter(({ copies }) => [...copies.values()].some(({ manifest }) => manifest.cluster === null))
    .flatMap((location) => (location.kind === 'host' ? [location.host] : []))
    .toSorted()
  return [
    ...holders.flatMap((id) => state.hosts.get(id)?.address ?? []),
    ...holders.flatMap((id) => clusterOfHost(state, id)?.resolved.node[id]?.ip ?? []),
  ]
    .map((address) => urlAt(context, address))
    .filter((url) => coordinatorUrlSchema.safeParse(url).success)
}

/**
 * Stores the holders' addresses and sends them to all hosts when they change. They are stored because after a
 * restart most hosts connect before any holder has reported.
 */
export const shareHolderUrls = async (
  context: Deps & ChangeDeps & Pick<Context, 'startedAt' | 'hub'>,
): Promise<void> => {
  const { recovery } = context.state
  const kept = context.now() - context.startedAt < CONFIRMATION_MS ? recovery.holderUrls : []
  const urls = [...new Set([...currentHolderUrls(context), ...kept])].slice(0, MAX_HOLDER_URLS)
  if (urls.length === 0 || isDeepStrictEqual(urls.toSorted(), recovery.holderUrls.toSorted())) return
  await context.withLock(() => commit(context, { settings: [{ key: 'holder-urls', value: urls }] }))
  recovery.holderUrls = urls
  await mapYielding(context.hub().sessions(), (session) => sendTakeoverInfo(context, session))
}

/** Whether a host must look for another coordinator. Its session is then closed as soon as it opens. */
export const shouldRedirectHost = (context: RedirectDeps, hello: HelloBody): boolean =>
  isSuperseded(context.state) || hasSeenLaterTerm(context, hello)

/**
 * A host that belongs with another coordinator is let in once, to get that coordinator's addresses or to
 * present proof of the takeover. Returns true if the host must now be refused, because only a refusal makes a
 * host try its next address.
 */
export const isRedirectedRecently = (context: RedirectDeps, host: HostId, hello: HelloBody): boolean => {
  const { redirects } = context.state.recovery
  if (!shouldRedirectHost(context, hello)) return false
  if (context.now() - (redirects.get(host) ?? -Infinity) < REDIRECT_INTERVAL_MS) return true
  redirects.set(host, context.now())
  return false
}

/** Returns the `endpoints` of ACCEPT. With an empty list, the host keeps the addresses that it has. */
export const endpointsFor = (context: Deps, hello: HelloBody): string[] =>
  hasSeenLaterTerm(context, hello)
    ? []
    : (context.state.recovery.superseded?.endpoints ?? context.settings.advertise)
        .filter((url) => coordinatorUrlSchema.safeParse(url).success)
        .slice(0, MAX_ENDPOINTS)
