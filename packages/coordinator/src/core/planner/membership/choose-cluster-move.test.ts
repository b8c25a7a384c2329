// Checks the choice against a model of Raft, whose histories include deposed leaders with long, doomed logs.
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts, withHostsOffline } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { seededRandom } from '@drover/test/kit/builders/random.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { judgeQuorum } from '../../quorum/judge-quorum.ts'
import { chooseClusterMove } from './choose-cluster-move.ts'

const NOW = 1_000_000
const NAMES = ['a', 'b', 'c', 'd', 'e']

/** A log lists the term of each entry. */
const positionOf = (log: readonly number[]) => ({ term: log.at(-1) ?? 0, index: log.length })
const isAtLeastAsNew = (a: readonly number[], b: readonly number[]) =>
  a.at(-1) === b.at(-1) ? a.length >= b.length : (a.at(-1) ?? 0) > (b.at(-1) ?? 0)

/** In each term, a candidate is elected if it can be, and its entries reach a changing part of the members. */
const runRaft = (size: number, random: () => number) => {
  const logs: number[][] = Array.from({ length: size }, () => [1])
  let acknowledged = [1]
  for (let term = 2; term < 10; term += 1) {
    const leader = Math.floor(random() * size)
    if (logs.filter((log) => isAtLeastAsNew(logs[leader], log)).length <= size / 2) continue
    for (let writes = random() * 4; writes > 0; writes -= 1) {
      logs[leader] = logs[leader].concat(term)
      const reached = [...logs.keys()].filter((at) => at === leader || random() < 0.25)
      for (const at of reached) logs[at] = logs[leader]
      if (reached.length > size / 2) acknowledged = logs[leader]
    }
  }
  return { logs, acknowledged }
}

const clusterOf = (names: readonly string[]) => {
  const hosts = names.map((name, at) => buildHost({ name, now: NOW, ip: `10.0.0.${11 + at}` }))
  const spec = buildSpec({ datastore: 'etcd', servers: { names: [...names] } })
  return convergedPlannerInput(buildPlannerInput({ now: NOW, hosts, spec }).input)
}

it.each([1, 2, 3, 4, 5])(
  'a move of %i servers keeps every acknowledged write, and leaves no old quorum',
  (size) => {
    const ids = NAMES.slice(0, size).map(hostIdOf)
    const healthy = clusterOf(NAMES.slice(0, size))
    const { resolved: previous, ...rest } = withFacts(
      healthy,
      Object.fromEntries(ids.map((id) => [id, { etcd: 'none', listed: undefined }])),
    )
    const outcomes = new Set<string>()
    for (let seed = 1; seed <= 500; seed += 1) {
      const random = seededRandom(seed)
      const { logs, acknowledged } = runRaft(size, random)
      const off = ids.filter(() => random() < 0.25)
      const on = ids.filter((id) => !off.includes(id))
      const readable = on.filter(() => random() < 0.9)
      const moved = on.filter(() => random() < 0.6)
      const leaving = new Set(ids.filter(() => random() < 0.4))
      const choice = chooseClusterMove(
        {
          ...withHostsOffline({ ...rest, resolved: previous }, ...off),
          previous,
          incarnation: 1,
          artifacts: previous.artifacts,
          etcdLogs: Object.fromEntries(
            on.map((id) => [id, readable.includes(id) ? positionOf(logs[ids.indexOf(id)]) : 'damaged']),
          ),
        },
        Object.fromEntries(
          ids.map((id, at) => [
            id,
            { ...previous.node[id], ip: `10.0.0.${(moved.includes(id) ? 51 : 11) + at}` },
          ]),
        ),
        leaving,
      )
      const isNeeded = moved.length > 0 && on.length - moved.length <= size / 2
      const expected = isNeeded ? (readable.length > size / 2 ? 'moves' : 'refused') : 'stays'
      const outcome = choice === null ? 'stays' : choice.fields === null ? 'refused' : 'moves'
      outcomes.add(outcome)
      expect(outcome, `seed ${seed}`).toBe(expected)
      if (!choice?.fields) continue
      const kept = logs[ids.indexOf(choice.fields.seed)].slice(0, acknowledged.length)
      const stopped = choice.fields.move.servers
      expect(kept, `seed ${seed}`).toEqual(acknowledged)
      expect(stopped.length, `seed ${seed}`).toBeGreaterThan(size / 2)
      expect(
        stopped.filter((id) => !leaving.has(id)),
        `seed ${seed}`,
      ).toEqual(readable.filter((id) => !leaving.has(id)))
    }
    expect(outcomes.size).toBe(3)
  },
)

/** The database knows a, b and c. The servers in `moved` report the next incarnation. */
const chooseAfterDatabaseRestore = (moved: readonly string[], renumbered = NAMES, listedMembers = 0) => {
  const { resolved: previous } = clusterOf(['a', 'b', 'c'])
  const claim = { cluster: 'home', incarnation: 2, seed: previous.seed }
  const input = withFacts(
    clusterOf(NAMES),
    Object.fromEntries(moved.map((name) => [hostIdOf(name), { claim }])),
  )
  const etcdLogs = Object.fromEntries(Object.keys(previous.roles).map((id) => [id, { term: 2, index: 9 }]))
  const newNodes = renumbered.map(
    (name, at) => [hostIdOf(name), { ip: `10.0.7.${11 + at}`, iface: 'eth0' }] as const,
  )
  const members = Array.from({ length: listedMembers }, (_, at) => ({
    host: at < 3 ? hostIdOf(NAMES[at]) : undefined,
    isLearner: false,
    isReached: true,
  }))
  const reports = [...new Set(['a', 'b', 'c', ...moved])].map((name) => ({
    id: hostIdOf(name),
    k3s: 'voting',
    incarnation: moved.includes(name) ? 2 : 1,
  }))
  const quorum = judgeQuorum(reports, listedMembers === 0 ? null : { seenAt: NOW, incarnation: 2, members })
  return chooseClusterMove(
    { ...input, previous, incarnation: 1, artifacts: previous.artifacts, etcdLogs, quorum },
    { ...previous.node, ...Object.fromEntries(newNodes) },
    new Set(),
  )
}

it('a move that the database has missed is repeated from the moved data, with an unused incarnation', () => {
  expect(chooseAfterDatabaseRestore(['b', 'c'])?.fields).toMatchObject({
    incarnation: 3,
    move: { servers: ['b', 'c'].map(hostIdOf) },
  })
})

it('the plan warns if the cluster that it moves still accepts writes', () => {
  expect(chooseAfterDatabaseRestore(['b', 'c'])?.findings.map(({ said }) => said.code)).toContain(
    'finding.move-running',
  )
})

it("a move isn't repeated if servers that the database lacks could keep a quorum", () => {
  expect(chooseAfterDatabaseRestore(['a', 'd', 'e'])?.fields).toBeNull()
})

it("one server can't cause a move by reporting a new address and a higher incarnation", () => {
  expect(chooseAfterDatabaseRestore(['a'], ['a'])).toBeNull()
})

it("a move isn't repeated if servers that only etcd lists could keep a quorum", () => {
  expect(chooseAfterDatabaseRestore(['b', 'c'], NAMES, 5)?.fields).toBeNull()
})

it.each([
  { third: 'a member', wasActive: true, leaving: [], moves: false },
  { third: 'joining', wasActive: false, leaving: [], listed: 'learner', moves: true },
  { third: 'leaving', wasActive: true, leaving: [hostIdOf('c')], moves: false },
  { third: 'removed', wasActive: true, leaving: [hostIdOf('c')], listed: 'none', moves: true },
])(
  'etcd is down, one server has a new address, and another is $third',
  ({ wasActive, leaving, listed, moves }) => {
    const a = hostIdOf('a')
    const b = hostIdOf('b')
    const c = hostIdOf('c')
    const healthy = clusterOf(['a', 'b', 'c'])
    const k3s = { ...healthy.view.hosts[a].own.k3s, state: 'starting' }
    const down = { etcd: 'none', listed: undefined, k3s }
    const input = withFacts(healthy, {
      [a]: down,
      [b]: down,
      [c]: { ...down, listed, k3s: { ...k3s, wasActive } },
    })
    const previous = { ...input.resolved, leaving }
    const etcdLogs = Object.fromEntries([a, b, c].map((id) => [id, { term: 2, index: 9 }]))
    const choice = chooseClusterMove(
      { ...input, previous, incarnation: 1, artifacts: previous.artifacts, etcdLogs },
      { ...previous.node, [b]: { ...previous.node[b], ip: '10.0.0.52' } },
      new Set(leaving),
    )
    expect(choice?.fields?.seed).toBe(moves ? a : undefined)
  },
)
