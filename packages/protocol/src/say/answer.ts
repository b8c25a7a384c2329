import type { Live, LiveCluster, LiveHost } from '../resources/live.ts'
import { count, span } from './amounts.ts'
import { type Answer, type Concern, CONCERNS, type Sight, spareOf } from './concern.ts'
import { isSilent } from './heard-of.ts'
import { allSilent, failedHosts, noSpare, noWrites, silentHosts, unreadyHosts } from './host-concerns.ts'
import { byName, shortNames } from './host-names.ts'
import { findings, noRestorePoint, planWaits, runAsks, runGoes } from './work-concerns.ts'

/**
 * `cluster` limits the summaries to one cluster, and `clock` formats times. `newsMs` is how long an
 * unreachable host keeps being reported, one day by default.
 */
export type Reader = {
  readonly cluster?: string | undefined
  readonly clock: Sight['clock']
  readonly remedy?: Sight['remedy']
  readonly newsMs?: number
}

/** Host concerns in priority order. Each one reports only hosts that no earlier concern has mentioned. */
const OF_HOSTS: readonly Concern[] = [noWrites, allSilent, noSpare, silentHosts, failedHosts, unreadyHosts]
const OF_WORK: readonly Concern[] = [noRestorePoint, runAsks, planWaits, runGoes, findings]

const ofCluster = (sight: Sight): readonly Answer[] => {
  const told = new Set<string>()
  const isNew = ({ name }: LiveHost): boolean => !told.has(name)
  const ofHosts = OF_HOSTS.flatMap((concern) => {
    const found = concern({ ...sight, silent: sight.silent.filter(isNew) }).filter(({ about }) =>
      about.some((name) => !told.has(name)),
    )
    for (const name of found.flatMap(({ about }) => about)) told.add(name)
    return found
  })
  const isRepeated = ({ kind, about }: Omit<Answer, 'cluster'>): boolean =>
    kind === 'finding' && about.some((one) => one.startsWith('finding.no-quorum')) && told.size > 0
  return [...ofHosts, ...OF_WORK.flatMap((concern) => concern(sight))]
    .filter((one) => !isRepeated(one))
    .map((one) => ({ ...one, cluster: sight.cluster.name }))
}

const plain = (
  kind: Answer['kind'],
  mark: Answer['mark'],
  [sentence = '', ...lines]: readonly string[],
): Answer => ({
  kind,
  mark,
  cluster: null,
  about: [],
  sentence,
  lines,
  to: null,
})

const pendingHosts = (hosts: readonly LiveHost[]): readonly Answer[] => {
  const about = hosts.filter(({ state }) => state === 'pending').map(({ name }) => name)
  const sentence = `${shortNames(about)} ${about.length === 1 ? 'is' : 'are'} waiting to be let in.`
  const to = {
    path: about.length === 1 ? `/h/${about.join()}` : '/hosts?differs=pending',
    text: 'Check the fingerprint',
  }
  return about.length === 0 ? [] : [{ ...plain('pending-host', 'ask', [sentence]), about, to }]
}

const reconnecting = (live: Live, hosts: readonly LiveHost[], now: number): readonly Answer[] => {
  const away = hosts.filter(
    (host) => host.cluster !== null && host.silentSince !== null && !isSilent(host, live, now),
  )
  const sentence = `Waiting for ${shortNames(away.map(({ name }) => name))} to reconnect.`
  return away.length === 0
    ? []
    : [plain('reconnecting', 'wait', [sentence, 'After 45 s, a host counts as silent.'])]
}

/** Snapshots on the servers are lost with them, so only the backup on the coordinator counts here. */
const ifAllLost = (
  { votes, restorePoint, backupAt = restorePoint }: LiveCluster,
  clock: Sight['clock'],
  now: number,
): string => {
  if (restorePoint === null) return 'It has no snapshot to restore yet.'
  if (backupAt === null) return 'The coordinator has no backup of it yet.'
  return `If it lost ${votes.of === 1 ? 'its server' : `all ${String(votes.of)}`}, you could restore it to ${clock(backupAt)}, ${span(now - backupAt)} ago.`
}

const wellOf = (cluster: LiveCluster, clock: Sight['clock'], now: number): readonly string[] => {
  const { name, votes } = cluster
  const spare = spareOf(cluster)
  const sentence =
    spare > 0
      ? `All is well: ${name} can lose ${String(spare)} of its ${String(votes.of)} servers.`
      : `All is well: ${name} has ${count(votes.of, 'server')}, and can't lose any.`
  return [sentence, ifAllLost(cluster, clock, now)]
}

const allWell = (
  { hosts }: Live,
  clusters: readonly LiveCluster[],
  { clock, now }: Pick<Sight, 'clock' | 'now'>,
): Answer => {
  const [only] = clusters
  if (only === undefined)
    return plain('well', 'next', [
      hosts.length === 0
        ? 'No hosts yet.'
        : `${count(hosts.length, 'host')} ${hosts.length === 1 ? 'is' : 'are'} free. Describe the cluster you want.`,
    ])
  if (clusters.length > 1)
    return plain('well', 'well', [`All is well in ${count(clusters.length, 'cluster')}.`])
  if (only.votes.of > 0) return plain('well', 'well', wellOf(only, clock, now))
  return plain('well', 'next', [`${only.name} has no running server yet.`, 'Apply its spec again to go on.'])
}

/** Builds the status summaries for an overview, most serious first. The first one is the headline. */
export const answers = (live: Live, reader: Reader, now: number): readonly [Answer, ...Answer[]] => {
  const { cluster: only, clock, remedy = () => null, newsMs = 86_400_000 } = reader
  const clusters = live.clusters.filter(({ name }) => only === undefined || name === only)
  const members = Map.groupBy(live.hosts, ({ cluster }) => cluster)
  const shown = only === undefined ? live.hosts : (members.get(only) ?? [])
  const [first = allWell(live, clusters, { clock, now }), ...rest] = [
    ...clusters.flatMap((cluster) => {
      const hosts = members.get(cluster.name) ?? []
      const silent = hosts.filter((host) => isSilent(host, live, now))
      return ofCluster({ live, cluster, hosts, silent, now, clock, remedy, newsMs })
    }),
    ...pendingHosts(shown),
    ...reconnecting(live, shown, now),
  ].toSorted(
    (a, b) => CONCERNS.indexOf(a.kind) - CONCERNS.indexOf(b.kind) || byName(a.cluster ?? '', b.cluster ?? ''),
  )
  return [first, ...rest]
}

/** Formats times for a reader whose time zone is unknown: `07:04 UTC`, with the date unless it is today. */
export const utcClock =
  (now: number): Sight['clock'] =>
  (at) => {
    const [text, today] = [new Date(at).toISOString(), new Date(now).toISOString().slice(0, 10)]
    return `${text.startsWith(today) ? '' : `${text.slice(0, 10)} `}${text.slice(11, 16)} UTC`
  }
