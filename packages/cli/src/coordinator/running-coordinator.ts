// What the commands that restart the coordinator over ssh have in common.
import { formatNameList } from '@drover/protocol'
import type { Profile } from '../client/profile.ts'
import { addressOf } from '../client/urls.ts'
import { Pending, waitFor } from '../client/wait-for.ts'
import type { Io } from '../io.ts'
import { parseDestination } from '../ssh/destination.ts'
import { type CoordinatorPlace, placeOf } from '../up/login.ts'
import type { Session } from '../up/session.ts'
import { knownHostsOf, reachSurvivors } from './known-hosts.ts'

const RECONNECT_MS = 90_000

/**
 * Finds the machine that runs the profile's coordinator. Tries the named host or, without a name, the known
 * hosts.
 */
export const findPlace = async (
  session: Session,
  profile: Profile,
  name: string | undefined,
): Promise<CoordinatorPlace | undefined> => {
  const known = knownHostsOf(profile)
  const { ip } = addressOf(profile.url)
  const likely = known.filter(({ hostname, addresses }) => [hostname, ...addresses].includes(ip))
  const guesses = (likely.length > 0 ? likely : known).map(({ ssh }) => ssh)
  const hosts = await reachSurvivors(session, name === undefined ? guesses : [parseDestination(name)])
  // Behind a tunnel or a load balancer, the profile's URL isn't one of the coordinator's own.
  const acceptsAny = name !== undefined || ip === '127.0.0.1'
  return hosts
    .flatMap((host) => placeOf(host) ?? [])
    .find(({ urls }) => acceptsAny || urls.includes(profile.url))
}

export const onlineHosts = async (io: Io): Promise<readonly string[]> =>
  (await io.client().call('host.list')).filter(({ online }) => online).map(({ name }) => name)

/** `names` is null if the coordinator didn't answer before, so that nobody knows which hosts to expect. */
export const awaitHosts = async (
  { progress }: Session,
  io: Io,
  names: readonly string[] | null,
): Promise<void> => {
  if (names === null) return
  let missing = names
  progress.stage('Waiting for the hosts to reconnect', () => formatNameList(missing))
  await waitFor(io, {
    what: 'the hosts to reconnect',
    hasDisplay: true,
    poll: async () => {
      const online = new Set(await onlineHosts(io))
      missing = names.filter((name) => !online.has(name))
      return missing.length === 0 ? undefined : new Pending()
    },
    limitMs: RECONNECT_MS,
    onTimeout: () => undefined,
  })
}
