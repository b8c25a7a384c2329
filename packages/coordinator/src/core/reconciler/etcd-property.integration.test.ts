import {
  type Action,
  type Plan,
  type HostFacts,
  type HostId,
  type PlannerInput,
  quorumOf,
  type View,
  type Wait,
} from '@drover/protocol'
import { deepFreeze } from '@drover/test/kit/builders/deep-freeze.ts'
import { BARE_HOST_FACTS, buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedHostFacts, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { seededRandom } from '@drover/test/kit/builders/random.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { applyPredictedEffects, applyPatches } from '../planner/actions/apply-patch.ts'
import { buildPlan, maxRoundsOf } from './build-plan.ts'
import { faultToleranceOf } from '../planner/cluster-state/servers.ts'

const INVARIANTS = [
  'finding.two-changes',
  'finding.not-reachable',
  'finding.not-first-last',
  'finding.early-join',
  'finding.join-api-down',
  'finding.promoter',
  'finding.quorum',
  'finding.second-init',
  'finding.unsettled',
  'finding.unasked-removal',
  'finding.removal-quorum',
]

type Random = () => number
const pick = <T>(random: Random, values: readonly [T, ...T[]]): T =>
  values[Math.floor(random() * values.length)] ?? values[0]

/**
 * Picks a random server state: bare, prepared, learner, voter, stopped or with outdated settings. The first
 * server has always run before.
 */
const anyServer = (random: Random, converged: HostFacts, isFirstServer: boolean): Partial<HostFacts> => {
  const kind = isFirstServer
    ? pick(random, ['voter', 'stopped', 'changed'])
    : pick(random, ['bare', 'prepared', 'learner', 'voter', 'stopped', 'changed', 'unhealthy'])
  const k3s = converged.k3s
  if (kind === 'bare' || k3s === null) return BARE_HOST_FACTS
  if (kind === 'prepared')
    return {
      ...converged,
      k3s: { ...k3s, state: 'stopped', wasActive: false },
      etcd: 'none',
      listed: 'none',
      node: 'absent',
    }
  if (kind === 'learner')
    return {
      ...converged,
      k3s: { ...k3s, state: 'starting', wasActive: false },
      etcd: 'learner',
      listed: 'learner',
      node: 'absent',
    }
  if (kind === 'stopped')
    return { ...converged, k3s: { ...k3s, state: 'failed' }, etcd: 'none', node: 'notReady' }
  if (kind === 'unhealthy') return { ...converged, etcd: 'unhealthy' }
  return kind === 'changed' ? { ...converged, k3s: { ...k3s, current: false } } : converged
}

const anyInput = (random: Random): PlannerInput => {
  const servers = pick(random, [1, 2, 3, 4, 5])
  const names = Array.from({ length: servers }, (_, index) => `s${String(index)}`)
  const agents = Array.from({ length: Math.floor(random() * 3) }, (_, index) =>
    buildHost({ name: `w${String(index)}`, ip: `10.0.0.${String(100 + index)}`, labels: { role: 'worker' } }),
  )
  const hosts = [
    ...names.map((name, index) =>
      buildHost({ name, ip: `10.0.0.${String(11 + index)}`, online: random() > 0.1 }),
    ),
    ...agents,
  ]
  const { input } = buildPlannerInput({ hosts, spec: buildSpec({ datastore: 'etcd', servers: { names } }) })
  const ids = Object.keys(input.resolved.roles) as HostId[]
  const isBare = random() < 0.3
  const facts = ids.map((id): [HostId, Partial<HostFacts>] => {
    if (isBare || input.resolved.roles[id] === 'agent') return [id, BARE_HOST_FACTS]
    return [id, anyServer(random, convergedHostFacts(input, id), id === input.resolved.seed)]
  })
  return deepFreeze(withFacts(input, Object.fromEntries(facts), !isBare && random() < 0.7 ? 'up' : 'down'))
}

const votersIn = (view: View): number =>
  Object.values(view.hosts).filter(({ own }) => own.etcd === 'voter').length

/** Counts the servers that have been etcd members before. */
const startedIn = ({ resolved }: PlannerInput, view: View): number =>
  Object.entries(view.hosts).filter(
    ([id, { own }]) => resolved.roles[id as HostId] === 'server' && own.k3s?.wasActive === true,
  ).length

const isForHost = ({ key }: Pick<Wait, 'key'>): boolean => /^(?:offline|lost-quorum)@/.test(key)

/**
 * Marks all offline hosts as back before replaying the plan. The plan attaches the wait for a host to that
 * host's last action, which may come long after other steps have relied on it.
 */
const withAllHostsOnline = ({ view, now }: PlannerInput, phases: Plan['phases']): View => {
  const waits = phases.flatMap(({ lines, waits: own }) => [...own, ...lines.flatMap((line) => line.waits)])
  return applyPatches(
    view,
    waits.filter(isForHost).map(({ assume }) => assume),
    now,
  )
}

const isRestart = (view: View, { kind, host, class: stepClass }: Action): boolean =>
  kind === 'k3s.start' && stepClass !== 'prepare' && view.hosts[host]?.own.etcd === 'voter'

describe('plans for random etcd clusters', () => {
  it.each(Array.from({ length: 300 }, (_, seed) => seed))(
    'random etcd plan %i changes one server at a time, keeps quorum and ends with all voting',
    (seed) => {
      const input = anyInput(seededRandom(seed + 7))
      const { phases, findings } = buildPlan(input)
      expect(
        findings
          .filter(({ said: { code } }) => INVARIANTS.includes(code))
          .map(({ said: message }) => message),
      ).toEqual([])
      expect(phases.length).toBeLessThan(maxRoundsOf(input))
      const servers = Object.values(input.resolved.roles).filter((role) => role === 'server').length
      let view = withAllHostsOnline(input, phases)
      let initialised = 0
      for (const { lines, waits } of phases) {
        const actions = lines.map(({ action }) => action)
        expect(new Set(actions.flatMap(({ change }) => change ?? [])).size).toBeLessThanOrEqual(1)
        const lost = actions.some((action) => isRestart(view, action)) ? 1 : 0
        expect(votersIn(view) - lost).toBeGreaterThanOrEqual(
          lost * Math.min(quorumOf(servers), startedIn(input, view) - 1),
        )
        for (const { kind, host } of actions)
          if (
            kind === 'k3s.start' &&
            host === input.resolved.seed &&
            view.hosts[host]?.own.k3s?.wasActive !== true
          )
            initialised += 1
        view = applyPredictedEffects(view, actions, input.now)
        view = applyPatches(
          view,
          [...waits, ...lines.flatMap((line) => line.waits)]
            .filter((wait) => !isForHost(wait))
            .map(({ assume }) => assume),
          input.now,
        )
      }
      expect(initialised).toBeLessThanOrEqual(1)
      expect(votersIn(view)).toBe(servers)
      // An offline server that needs no change stays offline in the prediction, so it isn't counted as a
      // voter.
      const here = Object.keys(input.resolved.roles).filter(
        (id) =>
          input.resolved.roles[id as HostId] === 'server' && view.hosts[id as HostId]?.online.value === true,
      ).length
      expect(faultToleranceOf({ ...input, view })).toEqual({
        members: servers,
        voters: here,
        tolerates: Math.max(0, here - quorumOf(servers)),
      })
    },
  )
})

/** Builds a running cluster in which random members are leaving and at least one voting server stays. */
const anyShrink = (random: Random): PlannerInput => {
  const servers = pick(random, [2, 3, 4, 5])
  const names = Array.from({ length: servers }, (_, index) => `s${String(index)}`)
  const agents = Array.from({ length: Math.floor(random() * 3) }, (_, index) => `w${String(index)}`)
  const hosts = [...names, ...agents].map((name, index) =>
    buildHost({ name, ip: `10.0.0.${String(11 + index)}` }),
  )
  const { input } = buildPlannerInput({
    hosts,
    spec: buildSpec({
      datastore: 'etcd',
      servers: { names },
      ...(agents.length === 0 ? {} : { agents: { names: agents } }),
    }),
  })
  const ids = Object.keys(input.resolved.roles) as HostId[]
  const leaving = ids.filter((id) => id !== input.resolved.seed && random() < 0.5)
  const stateOf = (id: HostId): Partial<HostFacts> => {
    const converged = convergedHostFacts(input, id)
    const bare: Partial<HostFacts> = {
      ...converged,
      ...BARE_HOST_FACTS,
      node: pick(random, ['notReady', 'absent']),
      listed: converged.listed,
    }
    const mayBeBare = servers > 2 && id === leaving.find((one) => input.resolved.roles[one] === 'server')
    return leaving.includes(id)
      ? pick(random, [converged, converged, { ...converged, node: 'cordoned' }, mayBeBare ? bare : converged])
      : converged
  }
  const left = leaving.length === 0 ? {} : { leaving: leaving.toSorted() }
  return deepFreeze(
    withFacts(
      { ...input, resolved: { ...input.resolved, ...left } },
      Object.fromEntries(ids.map((id) => [id, stateOf(id)])),
      'up',
    ),
  )
}

const listedIn = (view: View): readonly string[] =>
  Object.entries(view.hosts).flatMap(([id, { external }]) => (external.listed === 'voter' ? [id] : []))

describe('plans for removing random members', () => {
  it.each(Array.from({ length: 200 }, (_, seed) => seed))(
    'random shrink plan %i removes one server at a time, keeps quorum and cleans up fully',
    (seed) => {
      const input = anyShrink(seededRandom(seed + 11))
      const { phases, findings } = buildPlan(input)
      expect(
        findings
          .filter(({ said: { code } }) => INVARIANTS.includes(code))
          .map(({ said: message }) => message),
      ).toEqual([])
      let { view } = input
      for (const { lines, waits } of phases) {
        const actions = lines.map(({ action }) => action)
        expect(
          new Set(
            actions.flatMap(({ change }) =>
              change !== null && input.resolved.roles[change] === 'server' ? [change] : [],
            ),
          ).size,
        ).toBeLessThanOrEqual(1)
        view = applyPredictedEffects(view, actions, input.now)
        const voting = listedIn(view).filter((id) => view.hosts[id as HostId]?.own.etcd === 'voter').length
        expect(voting).toBeGreaterThanOrEqual(quorumOf(listedIn(view).length))
        view = applyPatches(
          view,
          [...waits, ...lines.flatMap((line) => line.waits)].map(({ assume }) => assume),
          input.now,
        )
      }
      for (const id of input.resolved.leaving ?? []) {
        const { own, external } = view.hosts[id] ?? {}
        expect([own?.k3s, own?.claim, external?.node, external?.listed]).toEqual([
          null,
          null,
          'absent',
          'none',
        ])
      }
      const stay = (Object.keys(input.resolved.roles) as HostId[]).filter(
        (id) => input.resolved.roles[id] === 'server' && input.resolved.leaving?.includes(id) !== true,
      )
      expect(listedIn(view).toSorted()).toEqual(stay.toSorted())
    },
  )
})
