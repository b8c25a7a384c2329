// Judges every cluster of up to five hosts, and compares the result with a plain model of etcd.
import { expect, it } from 'vitest'
import {
  canRegainQuorum,
  compareEvidence,
  countVoters,
  judgeQuorum,
  votersWithEveryWrite,
  type Quorum,
  type ServerReport,
} from './judge-quorum.ts'

/** `stale` is the list from before the last host that votes was promoted. */
type Host = {
  readonly member: 'voter' | 'learner' | 'none'
  readonly power: 'running' | 'stopped' | 'off'
  readonly hasData: boolean
  readonly knows: 'nothing' | 'stale' | 'current'
}

const STATES: readonly Host[] = (['running', 'stopped', 'off'] as const).flatMap((power): Host[] => [
  ...(['nothing', 'stale', 'current'] as const).flatMap((knows) =>
    [true, false].map((hasData) => ({ member: 'voter' as const, power, hasData, knows })),
  ),
  { member: 'learner', power, hasData: true, knows: 'nothing' },
  ...(power === 'running' ? [] : [{ member: 'none', power, hasData: false, knows: 'nothing' } as const]),
])

/** The hosts' order doesn't matter, so each combination comes once. */
function* clustersOf(size: number, from = 0): Generator<Host[]> {
  if (size === 0) yield []
  for (let at = from; size > 0 && at < STATES.length; at += 1)
    for (const rest of clustersOf(size - 1, at)) yield [STATES[at], ...rest]
}

const isMajority = (some: readonly Host[], voters: readonly Host[]): boolean =>
  2 * some.length > voters.length
const takesPart = ({ power, hasData }: Host): boolean => power === 'running' && hasData

const judge = (hosts: readonly Host[], isUp: boolean): Quorum => {
  const k3sOf = (host: Host): ServerReport['k3s'] => {
    if (host.power === 'off') return 'offline'
    if (host.member === 'voter' && !host.hasData) return 'unfit'
    if (host.power === 'stopped') return 'down'
    return isUp && host.member === 'voter' ? 'voting' : 'starting'
  }
  const reports = hosts.map((host, id) => ({
    id: `h${String(id)}`,
    k3s: k3sOf(host),
    incarnation: host.member === 'none' ? null : 1,
    hasMoved: false,
    isJoining: host.member !== 'voter',
    isEmpty: host.member === 'none',
  }))
  const promoted = hosts.findLastIndex(({ member }) => member === 'voter')
  const [newest] = hosts
    .map((host, id) => ({ id, knows: host.knows, isCurrent: reports[id].k3s === 'voting' }))
    .filter(({ knows, isCurrent }) => isCurrent || knows !== 'nothing')
    // A stale list may have been reported last.
    .map(({ knows, isCurrent }) => ({ isCurrent, isStale: !isCurrent && knows === 'stale' }))
    .map((one) => ({ ...one, incarnation: 1, index: one.isStale ? 1 : 2, seenAt: one.isStale ? 2 : 1 }))
    .toSorted(compareEvidence)
    .slice(0, 1) as [{ isStale: boolean }?]
  const members = hosts.flatMap((host, id) =>
    host.member === 'none'
      ? []
      : {
          host: reports[id].id,
          isLearner: host.member === 'learner' || (newest?.isStale === true && id === promoted),
          isReached: false,
        },
  )
  return judgeQuorum(reports, newest === undefined ? null : { seenAt: 1, incarnation: 1, members })
}

const findFault = (hosts: readonly Host[]): string | null => {
  const voters = hosts.filter(({ member }) => member === 'voter')
  const isUp = isMajority(voters.filter(takesPart), voters)
  const usable = voters.filter(({ power, hasData }) => power !== 'off' && hasData)
  const isKnown = isUp || hosts.some(({ knows }) => knows === 'current')
  const isStale = !isKnown && hosts.some(({ knows }) => knows === 'stale')
  // A promotion needs a voter that was there before.
  if (voters.length < (isStale ? 2 : 1)) return null

  const quorum = judge(hosts, isUp)
  const hasVotes =
    quorum.voters.length - countVoters(quorum, 'silent', 'unfit') >= votersWithEveryWrite(quorum)
  if ((quorum.state === 'held') !== isUp) return `the quorum counts as ${quorum.state}`
  // Each acknowledged write is on a majority, so the other voters must be too few to be one.
  if (hasVotes && 2 * (voters.length - usable.length) > voters.length) return 'a move could lose writes'
  if (!isStale && isMajority(usable, voters) && !canRegainQuorum(quorum)) return 'a needless loss is advised'
  if (!isKnown) return null
  if (!quorum.areVotersKnown || quorum.voters.length !== voters.length) return 'the voters are miscounted'
  return canRegainQuorum(quorum) === isMajority(usable, voters) ? null : 'a loss is hidden'
}

it.each([1, 2, 3, 4, 5])(
  'judges every cluster of %i hosts as etcd would, or says that it does not know',
  (size) => {
    const faults = clustersOf(size).flatMap((hosts) => {
      const fault = findFault(hosts)
      return fault === null ? [] : [{ fault, hosts }]
    })
    expect(faults.take(3).toArray()).toEqual([])
  },
)
