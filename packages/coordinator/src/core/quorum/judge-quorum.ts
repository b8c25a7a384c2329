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
  /** Its k3s is installed and stopped, and its disk has no datastore. */
  readonly isEmpty?: boolean
  /** Whether etcd has it as a voter, if that is known without the whole list. */
  readonly isListed: boolean | null
  /** It was declared permanently lost, and its etcd member may have been removed since. */
  readonly isGivenUp: boolean
}

/** etcd's member list, as a voter reported it. */
export type MemberList = {
  readonly seenAt: Time
  readonly incarnation: number
  readonly members: readonly {
    /** Undefined if no host is known to have it. A restored database may lack the host's role. */
    readonly host: HostId | undefined
    readonly isLearner: boolean
    /** A server that votes now has a connection to it. */
    readonly isReached: boolean
  }[]
}

/**
 * - `waiting`: it would vote if enough others did.
 * - `silent`: neither the coordinator nor a voter hears from it, so it may be running.
 * - `old-data`: its data predates the cluster's last restore or move.
 */
type Standing = 'voting' | 'waiting' | 'down' | 'silent' | 'moved' | 'joining' | 'unfit' | 'old-data'

type Voter = { readonly host: HostId | undefined; readonly standing: Standing }

export type Quorum = {
  /** `unknown`: the silent voters could have a quorum among themselves, and no other server could tell. */
  readonly state: 'held' | 'lost' | 'unknown'
  /** The newest that a server has. */
  readonly incarnation: number
  readonly standings: ReadonlyMap<HostId, Standing>
  readonly voters: readonly Voter[]
  readonly needed: number
  readonly voting: number
  /** The voters that vote, or only wait for the others. */
  readonly left: number
  /** When etcd last listed its members. Null if the voters are the servers that have run with its data. */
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

/** Without a list, a server counts once it has run. The stored report of an offline one may predate that. */
const mayHaveVote = ({ k3s, incarnation, isJoining, isListed }: ServerReport, current: number): boolean => {
  if (k3s === 'voting' && incarnation === current) return true
  return (
    isListed ??
    (incarnation === null ? k3s === 'offline' && current > 0 : incarnation === current && !isJoining)
  )
}

/** A successor joins only after the lost server's member is removed, so the two never both have a vote. */
const assumedVotersOf = (servers: readonly ServerReport[], current: number): readonly ServerReport[] => {
  const voters = servers.filter((server) => mayHaveVote(server, current))
  // Only joiners report the newest data, so it is on a server whose last report predates that.
  if (voters.length === 0 && current > 0) return servers.filter(({ k3s }) => k3s === 'offline')
  const staying = servers.filter(({ isGivenUp }) => !isGivenUp)
  return voters.length > staying.length ? voters.filter(({ isGivenUp }) => !isGivenUp) : voters
}

export const countVoters = ({ voters }: Pick<Quorum, 'voters'>, ...standings: readonly Standing[]): number =>
  voters.filter(({ standing }) => standings.includes(standing)).length

export const hasVote = ({ voters }: Pick<Quorum, 'voters'>, id: HostId): boolean =>
  voters.some(({ host }) => host === id)

const stateOf = (voters: readonly Voter[], hasLeader: boolean): Quorum['state'] => {
  const needed = quorumOf(voters.length)
  const count = (...standings: readonly Standing[]): number => countVoters({ voters }, ...standings)
  // A voter's report may be a few seconds older than another server's news that it is down.
  if (hasLeader && voters.length - count('down', 'unfit', 'moved') >= needed) return 'held'
  return count('silent') >= needed && count('waiting') === 0 ? 'unknown' : 'lost'
}

/** `known` is the newest list. On SQLite there is none, and the server is the only voter. */
export const judgeQuorum = (servers: readonly ServerReport[], known: MemberList | null): Quorum => {
  const incarnation = Math.max(0, ...servers.map((server) => server.incarnation ?? 0))
  const list = known !== null && known.incarnation >= incarnation ? known : null
  const members =
    list?.members.filter(({ isLearner }) => !isLearner) ??
    assumedVotersOf(servers, incarnation).map(({ id }) => ({ host: id, isReached: false }))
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
  }))
  const state = stateOf(voters, countVoters({ voters }, 'voting') > 0)
  const needed = quorumOf(voters.length)
  // A leader proves a quorum, even if old Drover agents don't report who is in it.
  const proved = state === 'held' ? needed : 0
  return {
    state,
    incarnation,
    standings,
    voters,
    needed,
    voting: Math.max(proved, countVoters({ voters }, 'voting')),
    left: Math.max(proved, countVoters({ voters }, 'voting', 'waiting')),
    listedAt: list?.seenAt ?? null,
  }
}

/**
 * Whether the connected voters have every acknowledged write. Otherwise only the silent ones, or a snapshot,
 * can bring the cluster back.
 */
export const canRegainQuorum = (quorum: Quorum): boolean =>
  quorum.state === 'held' || quorum.voters.length - countVoters(quorum, 'silent', 'unfit') >= quorum.needed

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
