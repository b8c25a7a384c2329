// Counts etcd's members and votes for plans, advice and alerts, from what hosts and etcd have confirmed. The
// planner's invariants and the Drover agent count for themselves, so that a mistake here can't make a step unsafe.
import { type HostId, quorumOf, type Time } from '@drover/protocol'

export type ServerReport = {
  readonly id: HostId
  /**
   * `offline`: it has no fresh report. `down`: its k3s is stopped, or fails for a reason of its own.
   * `starting`: its k3s runs and doesn't vote, or exits because it finds no quorum. `unfit`: its data is gone
   * or damaged, or etcd has removed it, so it can only join anew.
   */
  readonly k3s: 'offline' | 'unfit' | 'down' | 'starting' | 'voting'
  /** The incarnation of its data, or null if it has none. */
  readonly incarnation: number | null
  readonly hasMoved: boolean
  /** Its k3s has yet to come up with that data. */
  readonly isJoining: boolean
  /** Its k3s is stopped, and its disk has no datastore. */
  readonly isEmpty?: boolean
  /** Its data is in SQLite, so it is the cluster's only voter. */
  readonly isOnSqlite?: boolean
  /** Its own etcd has said that it is no member any more. */
  readonly isRemoved?: boolean
}

/** etcd's member list, as a server reports or remembers it. */
export type MemberList = {
  readonly seenAt: Time
  readonly incarnation: number
  readonly members: readonly {
    /** Undefined if no host is known to have it. A restored database may lack the host's role. */
    readonly host: HostId | undefined
    /** The name of its Node. */
    readonly node?: string
    readonly isLearner: boolean
    /** A server that votes now has a connection to it. */
    readonly isReached: boolean
  }[]
}

/**
 * Where a list comes from. `index` is how far etcd's log had got, and `isCurrent` says that its server votes
 * now.
 */
export type Provenance = Pick<MemberList, 'incarnation' | 'seenAt'> & {
  readonly index: number
  readonly isCurrent: boolean
}

/**
 * Sorts the newest list first. Within an incarnation, a server that votes now has the present one. The others
 * rank by their places in etcd's log, because a server that was off may report an old list last.
 */
export const compareEvidence = (a: Provenance, b: Provenance): number =>
  b.incarnation - a.incarnation ||
  Number(b.isCurrent) - Number(a.isCurrent) ||
  (a.isCurrent ? 0 : b.index - a.index) ||
  b.seenAt - a.seenAt

/**
 * - `waiting`: it would vote if enough others did.
 * - `silent`: neither the coordinator nor a voter hears from it, so it may be running.
 * - `old-data`: its data predates the cluster's last restore or move.
 */
type Standing = 'voting' | 'waiting' | 'down' | 'silent' | 'moved' | 'joining' | 'unfit' | 'old-data'

type Voter = {
  readonly host: HostId | undefined
  readonly standing: Standing
  /** The name of its Node, if it is none of the cluster's servers. */
  readonly strayNode?: string
}

export type Quorum = {
  /** `unknown`: the silent voters could have a quorum among themselves, and no other server could tell. */
  readonly state: 'held' | 'lost' | 'unknown'
  /** The newest that a server has. */
  readonly incarnation: number
  readonly standings: ReadonlyMap<HostId, Standing>
  /**
   * False if no server knows etcd's members. `voters` then has all that may be one, so `needed` may be too
   * high.
   */
  readonly areVotersKnown: boolean
  readonly voters: readonly Voter[]
  readonly needed: number
  readonly voting: number
  /** The voters that vote, or only wait for the others. */
  readonly left: number
  /** When a server last reported etcd's members. Null if none has. */
  readonly listedAt: Time | null
}

const standingOfAbsent = (listed: { readonly isReached: boolean } | undefined): Standing =>
  listed?.isReached === true ? 'voting' : 'silent'

/** A list may predate the removal of a server whose k3s has been uninstalled since, or installed anew. */
const isUnfit = ({ k3s, incarnation, isEmpty = false }: ServerReport, isListed: boolean): boolean =>
  k3s === 'unfit' || ((incarnation === null || isEmpty) && isListed)

const standingOf = (server: ServerReport, listed: MemberList['members'][number] | undefined): Standing => {
  if (server.k3s === 'voting') return 'voting'
  if (server.k3s === 'offline') return standingOfAbsent(listed)
  if (isUnfit(server, listed !== undefined)) return 'unfit'
  if (server.hasMoved) return 'moved'
  // Only the list can say whether such a server has a vote.
  if (server.isJoining && listed?.isLearner !== false) return 'joining'
  return server.k3s === 'down' ? 'down' : 'waiting'
}

/**
 * Without a list, nothing says that a server has a vote. This only rules out those that can't have one. A
 * server without a report of its data may have joined since, unless it is connected.
 */
const possibleVotersOf = (servers: readonly ServerReport[], newest: number): readonly ServerReport[] => {
  const current = servers.filter(({ incarnation }) => incarnation === newest)
  const onSqlite = current.filter(({ isOnSqlite }) => isOnSqlite)
  if (onSqlite.length > 0) return onSqlite
  // If only joiners have the newest data, its source is a server whose last report predates that.
  const hasSource = current.some(({ isJoining }) => !isJoining)
  return servers.filter(({ k3s, incarnation, isJoining, isEmpty, isRemoved }) => {
    if (incarnation === newest) return !isRemoved && !(isJoining && isEmpty)
    return k3s === 'offline' && newest > 0 && (incarnation === null || !hasSource)
  })
}

export const countVoters = ({ voters }: Pick<Quorum, 'voters'>, ...standings: readonly Standing[]): number =>
  voters.filter(({ standing }) => standings.includes(standing)).length

export const hasVote = ({ voters }: Pick<Quorum, 'voters'>, id: HostId): boolean =>
  voters.some(({ host }) => host === id)

/** Returns the Nodes of the dead voters that are none of the servers. etcd takes no new member beside them. */
export const deadStraysOf = ({ state, voters }: Quorum): readonly string[] =>
  voters.flatMap(({ strayNode, standing }) => (state === 'held' && standing === 'silent' && strayNode) || [])

const stateOf = (voters: readonly Voter[], needed: number, areVotersKnown: boolean): Quorum['state'] => {
  const count = (...standings: readonly Standing[]): number => countVoters({ voters }, ...standings)
  // A voter's report may be a few seconds older than another server's news that it is down.
  const isOutvoted = areVotersKnown && voters.length - count('down', 'unfit', 'moved') < needed
  if (count('voting') > 0 && !isOutvoted) return 'held'
  return count('silent') >= (areVotersKnown ? needed : 1) && count('waiting') === 0 ? 'unknown' : 'lost'
}

/** `known` is the newest list. On SQLite there is none, and the server is the only voter. */
export const judgeQuorum = (servers: readonly ServerReport[], known: MemberList | null): Quorum => {
  const incarnation = Math.max(0, ...servers.map((server) => server.incarnation ?? 0))
  const list = known !== null && known.incarnation >= incarnation ? known : null
  const members =
    list?.members.filter(({ isLearner }) => !isLearner) ??
    possibleVotersOf(servers, incarnation).map(({ id }) => ({ host: id, isReached: false }))
  const areVotersKnown = list !== null || members.length <= 1
  const standings = new Map(
    servers.map((server): [HostId, Standing] => {
      const listed = list?.members.find(({ host }) => host === server.id)
      // An offline voter's last report may predate its data.
      const isUnheard = server.k3s === 'offline' && members.some(({ host }) => host === server.id)
      const isOld = (server.incarnation ?? incarnation) < incarnation && !isUnheard
      return [server.id, isOld ? 'old-data' : standingOf(server, listed)]
    }),
  )
  const voters = members.map(({ host, ...listed }): Voter => ({
    host,
    standing: (host && standings.get(host)) ?? standingOfAbsent(listed),
    ...('node' in listed && !(host && standings.has(host)) && { strayNode: listed.node }),
  }))
  const needed = quorumOf(voters.length)
  const state = stateOf(voters, needed, areVotersKnown)
  // A leader proves a quorum, even if old Drover agents don't report who is in it.
  const proved = state === 'held' ? needed : 0
  return {
    state,
    incarnation,
    standings,
    areVotersKnown,
    voters,
    needed,
    voting: Math.max(proved, countVoters({ voters }, 'voting')),
    left: Math.max(proved, countVoters({ voters }, 'voting', 'waiting')),
    listedAt: list?.seenAt ?? null,
  }
}

/**
 * False only if the connected voters are known to lack acknowledged writes. Then only the silent ones, or a
 * snapshot, can bring the cluster back. While the voters are unknown, any connected one may be the only one.
 */
export const canRegainQuorum = (quorum: Quorum): boolean =>
  quorum.state === 'held' ||
  mayHaveEveryWrite(quorum, quorum.voters.length - countVoters(quorum, 'silent', 'unfit'))

export const mayHaveEveryWrite = ({ areVotersKnown, needed }: Quorum, voters: number): boolean =>
  voters >= (areVotersKnown ? needed : 1)

/** Returns how many voters are certain to have every acknowledged write between them. */
export const votersWithEveryWrite = ({ areVotersKnown, needed, voters }: Quorum): number =>
  areVotersKnown ? needed : voters.length

/**
 * Whether too few voters are known to keep their address for a quorum. While there is one, a silent voter
 * counts. If the quorum is unknown, a move is refused, because it needs the logs of a majority.
 */
export const isQuorumMoving = (
  { state, voters, needed }: Quorum,
  isMoving: (voter: Voter) => boolean = ({ standing }) => standing === 'moved',
): boolean => {
  const doubtful: readonly Standing[] = state === 'held' ? [] : ['silent', 'joining', 'unfit']
  const staying = voters.filter((voter) => !isMoving(voter) && !doubtful.includes(voter.standing))
  return voters.some(isMoving) && staying.length < needed
}
