import type { HostId, Inventory } from '@drover/protocol'
import { COORDINATOR_SERIES } from '@drover/protocol/backups'

const HOLDERS_PER_SERIES = 2
/** How many hosts a cluster compares when it may use any. Host ids are hashes, so this is a random sample. */
const SAMPLE_SIZE = 64
/** The labels of failure domains, widest first. A cluster's `servers.spread` comes before them. */
const DOMAIN_LABELS = ['site', 'topology.kubernetes.io/region', 'topology.kubernetes.io/zone']

/** Why a host can't store copies, starting with what is easiest to fix. */
const OBSTACLES = ['unreachable', 'old-agent', 'excluded'] as const
export type Obstacle = (typeof OBSTACLES)[number]

export type PlacementHost = {
  readonly id: HostId
  readonly labels: Readonly<Record<string, string>>
  readonly obstacle: Obstacle | null
  /**
   * An offline host without an obstacle went offline only recently. Such a host keeps its copies, but isn't
   * chosen for another series.
   */
  readonly isOnline: boolean
}

type PlacementCluster = {
  readonly series: string
  readonly roles: Readonly<Record<string, string>>
  readonly spread: string | undefined
  /** False if its hosts store only its own backups, unless an admin has chosen them. */
  readonly storesBackups?: boolean | undefined
}

export type PlacementInput = {
  /** The active hosts, except those on the coordinator's machine. */
  readonly hosts: readonly PlacementHost[]
  /** The hosts on the coordinator's machine. */
  readonly localHosts: readonly Pick<PlacementHost, 'id' | 'labels'>[]
  readonly clusters: readonly PlacementCluster[]
  /** True if an admin has chosen the hosts. A cluster's backups may then be stored outside the cluster. */
  readonly isChosenByAdmin: boolean
  readonly previous: (series: string) => readonly HostId[]
  /** A failing host is used only if there is no other. */
  readonly isFailing: (host: HostId, series: string) => boolean
}

/**
 * The hosts that store a series. If no host does, `blocked` names a candidate host and its obstacle, or is
 * null if there is no such candidate.
 */
export type SeriesPlacement = {
  readonly holders: readonly HostId[]
  readonly blocked: { readonly host: HostId; readonly obstacle: Obstacle } | null
}

type Labels = PlacementHost['labels']

type Choice = {
  readonly series: string
  readonly candidates: readonly PlacementHost[]
  readonly roles: PlacementCluster['roles']
  readonly domainLabels: readonly string[]
  /** The hosts that store another series, which this series should share hosts with. */
  readonly companions: readonly HostId[]
}

/** Returns 0 if two hosts differ in the widest domain, and the highest number if no label separates them. */
const closeness = (keys: readonly string[], a: Labels, b: Labels): number => {
  const index = keys.findIndex((key) => a[key] !== undefined && b[key] !== undefined && a[key] !== b[key])
  return index === -1 ? keys.length : index
}

const compareRanks = (a: readonly number[], b: readonly number[]): number =>
  a.reduce((order, value, index) => order || value - (b[index] ?? 0), 0)

const positionIn = (hosts: readonly HostId[], id: HostId): number =>
  hosts.includes(id) ? hosts.indexOf(id) : HOLDERS_PER_SERIES

/** Lower is better, and each criterion only decides among the hosts that are equal in those before it. */
const rankOf = (
  input: PlacementInput,
  { series, roles, domainLabels, companions }: Choice,
  { host, chosen }: { readonly host: PlacementHost; readonly chosen: readonly PlacementHost[] },
): readonly number[] => {
  const closenessTo = (others: readonly { readonly labels: Labels }[]): number =>
    Math.max(0, ...others.map(({ labels }) => closeness(domainLabels, host.labels, labels)))
  const stays = positionIn(input.previous(series), host.id)
  const joins = Number(!companions.includes(host.id))
  return [
    Number(input.isFailing(host.id, series)),
    closenessTo(chosen),
    // The coordinator's copies move to the hosts of a cluster's copies, never the reverse. Otherwise the two
    // series could keep swapping hosts.
    ...(series === COORDINATOR_SERIES ? [joins, stays] : [stays, joins]),
    Number(roles[host.id] === undefined),
    closenessTo(input.localHosts),
    Number(roles[host.id] === 'server'),
  ]
}

const blockedBy = (hosts: readonly PlacementHost[]): SeriesPlacement['blocked'] => {
  const stuck = hosts.map(({ id, obstacle }) => ({ host: id, obstacle: obstacle ?? 'unreachable' }))
  return OBSTACLES.flatMap((obstacle) => stuck.find((one) => one.obstacle === obstacle) ?? [])[0] ?? null
}

/**
 * Returns the previous holders if a full ranking would choose them again. That is the usual case, and this
 * check is much cheaper than ranking.
 */
const keptHolders = (
  { previous, isFailing }: PlacementInput,
  { series, domainLabels }: Choice,
  usable: readonly PlacementHost[],
): readonly PlacementHost[] => {
  const [first, second] = previous(series).map((held) =>
    usable.find(({ id }) => id === held && !isFailing(id, series)),
  )
  if (first === undefined || second === undefined || series === COORDINATOR_SERIES) return []
  const best = closeness(domainLabels, second.labels, first.labels)
  return usable.every(({ labels }) => closeness(domainLabels, labels, first.labels) >= best)
    ? [first, second]
    : []
}

const choose = (input: PlacementInput, choice: Choice): SeriesPlacement => {
  const previous = input.previous(choice.series)
  const usable = choice.candidates.filter(
    ({ id, obstacle, isOnline }) => obstacle === null && (isOnline || previous.includes(id)),
  )
  const chosen = [...keptHolders(input, choice, usable)]
  while (chosen.length < Math.min(HOLDERS_PER_SERIES, usable.length)) {
    const ranked = usable
      .filter((host) => !chosen.includes(host))
      .map((host) => ({ host, rank: rankOf(input, choice, { host, chosen }) }))
    chosen.push(ranked.reduce((best, one) => (compareRanks(one.rank, best.rank) < 0 ? one : best)).host)
  }
  const holders = chosen.map(({ id }) => id)
  return { holders, blocked: holders.length > 0 ? null : blockedBy(choice.candidates) }
}

const hashOf = (text: string): number =>
  Array.from(text).reduce(
    (hash, letter) => Math.imul(hash ^ letter.charCodeAt(0), 16_777_619) >>> 0,
    2_166_136_261,
  )

/** Returns a function that picks the hosts which a series compares when it may use any. */
const createSampler = (hosts: readonly PlacementHost[]): ((series: string) => readonly PlacementHost[]) => {
  const usable = hosts.filter(({ obstacle, isOnline }) => obstacle === null && isOnline)
  // Include some unusable hosts, so that the result can say why no host is usable. Take two per obstacle,
  // because one of them may be the cluster's own host.
  const stuck = [null, ...OBSTACLES].flatMap((obstacle) =>
    hosts.filter((host) => host.obstacle === obstacle && (obstacle !== null || !host.isOnline)).slice(0, 2),
  )
  return (series) => {
    const start = hashOf(series) % Math.max(1, usable.length)
    const sample = usable.slice(start, start + SAMPLE_SIZE)
    return [...sample, ...usable.slice(0, Math.min(start, SAMPLE_SIZE - sample.length)), ...stuck]
  }
}

const domainLabelsOf = (cluster: PlacementCluster | undefined): readonly string[] =>
  cluster?.spread === undefined ? DOMAIN_LABELS : [cluster.spread, ...DOMAIN_LABELS]

const reservedHostsOf = ({ clusters, isChosenByAdmin }: PlacementInput): ReadonlySet<string> =>
  new Set(
    clusters.flatMap(({ storesBackups, roles }) =>
      storesBackups === false && !isChosenByAdmin ? Object.keys(roles) : [],
    ),
  )

/**
 * Chooses the hosts that store each cluster's backups and the coordinator's, by series. Passing the result
 * back as `previous` gives the same result. A cluster on the coordinator's machine would be lost together
 * with the coordinator, so both series go to the same hosts, and one surviving host can recover both.
 */
export const placeCopies = (input: PlacementInput): ReadonlyMap<string, SeriesPlacement> => {
  const { hosts, clusters, localHosts, previous } = input
  const byId = new Map<string, PlacementHost>(hosts.map((host) => [host.id, host]))
  const hostsOf = (ids: readonly string[]): PlacementHost[] => ids.flatMap((id) => byId.get(id) ?? [])
  const reserved = reservedHostsOf(input)
  const shared = hosts.filter(({ id }) => !reserved.has(id))
  const sample = createSampler(shared)
  const local = clusters.find(({ roles }) => localHosts.some(({ id }) => Object.hasOwn(roles, id)))
  const placements = new Map<string, SeriesPlacement>()
  for (const cluster of clusters) {
    const { series, roles } = cluster
    const members = Object.keys(roles)
    const staysHome = members.length > 1 && !input.isChosenByAdmin
    const companions = staysHome || cluster === local ? previous(COORDINATOR_SERIES) : []
    const candidates = staysHome
      ? hostsOf(members)
      : [...new Set([...hostsOf([...previous(series), ...companions]), ...sample(series)])].filter(
          ({ id }) => !reserved.has(id) && (members.length > 1 || !members.includes(id)),
        )
    const domainLabels = domainLabelsOf(cluster)
    placements.set(series, choose(input, { series, candidates, roles, domainLabels, companions }))
  }
  const companions = placements.get(local?.series ?? '')?.holders ?? []
  const choice = { candidates: shared, roles: {}, domainLabels: domainLabelsOf(local), companions }
  return placements.set(COORDINATOR_SERIES, choose(input, { ...choice, series: COORDINATOR_SERIES }))
}

type CoordinatorMachine = { readonly machineId: string | null; readonly addresses: readonly string[] }

type HostMachine = {
  readonly machineId: string | null
  /** The address that its connection comes from. */
  readonly from: string
  readonly network: Inventory['network']
}

const hasSameLinks = ({ addresses }: CoordinatorMachine, { network }: HostMachine): boolean => {
  const links = (network?.nics ?? []).filter(
    (nic) => nic.addresses.length > 0 && (nic.physical || nic.name === network?.defaultRoute?.iface),
  )
  return links.length > 0 && links.every((nic) => nic.addresses.some(({ ip }) => addresses.includes(ip)))
}

/**
 * Whether a host is on the coordinator's machine, which takes two of three signs. Each alone can mislead:
 * clones of a template share the machine-id, a local proxy makes every connection local, and separate
 * networks reuse addresses.
 */
export const isSameMachine = (coordinator: CoordinatorMachine, host: HostMachine): boolean => {
  const hasSameId = host.machineId !== null && host.machineId === coordinator.machineId
  const isLocal =
    host.from.startsWith('127.') || host.from === '::1' || coordinator.addresses.includes(host.from)
  return (hasSameId && isLocal) || ((hasSameId || isLocal) && hasSameLinks(coordinator, host))
}
