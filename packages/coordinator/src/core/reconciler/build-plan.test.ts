import { type HostFacts, type HostId, type HostView, formatMessage, type Role } from '@drover/protocol'
import { deepFreeze } from '@drover/test/kit/builders/deep-freeze.ts'
import { BARE_HOST_FACTS, buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { seededRandom } from '@drover/test/kit/builders/random.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { describe, expect, it } from 'vitest'
import { applyPredictedEffects, applyPatches } from '../planner/actions/apply-patch.ts'
import { buildPlan, maxRoundsOf } from './build-plan.ts'
import { planRound } from '../planner/plan-round.ts'
import { faultToleranceOf } from '../planner/cluster-state/servers.ts'

const hosts = [
  buildHost({ name: 'one' }),
  buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }),
]

describe('buildPlan', () => {
  const built = buildPlannerInput({ hosts })
  const predicted = buildPlan(deepFreeze(built.input), built)

  it('lists phases with their waits, touched files, member counts and fault tolerance', () => {
    expect(predicted.phases.map(({ lines }) => lines.map(({ action }) => action.kind))).toEqual([
      ['binary.install', 'binary.install'],
      ['k3s.config', 'k3s.config'],
      ['k3s.start'],
      ['k3s.start', 'schedule.set'],
    ])
    expect(
      predicted.phases
        .map(({ lines }) => lines[0])
        .map((line) => [line?.members, line?.voters, line?.tolerates]),
    ).toEqual([
      [0, 0, 0],
      [0, 0, 0],
      [1, 1, 0],
      [1, 1, 0],
    ])
    expect(
      predicted.phases.flatMap(({ lines }) =>
        lines.flatMap((line) => line.waits.map(({ reason }) => formatMessage(reason))),
      ),
    ).toEqual(["its Node isn't Ready yet", "its Node isn't Ready yet"])
    expect(predicted.phases[0]?.lines[0]?.touches).toContainEqual({
      what: 'file',
      name: '/usr/local/bin/k3s',
      how: 'made',
    })
    expect(predicted.ifItFails).toEqual({ retries: 3 })
    expect(predicted.findings).toEqual([])
  })

  it('buildPlan returns plain JSON and is deterministic', () => {
    expect(JSON.parse(JSON.stringify(predicted))).toEqual(predicted)
    expect(buildPlan(structuredClone(built.input), built)).toEqual(predicted)
  })

  it('buildPlan ignores steps already sent to hosts, because a new approval supersedes them', () => {
    const { actions } = planRound(built.input)
    const open = actions.map((action) => ({ ...action, endedAt: null }))
    expect(buildPlan({ ...built.input, open }, built)).toEqual(predicted)
  })

  it('a plan has no phases when the cluster already matches the spec', () => {
    const facts = Object.fromEntries(
      Object.keys(built.resolved.roles).map((id) => [id, convergedHostFacts(built.input, id as HostId)]),
    )
    expect(buildPlan(withFacts(built.input, facts, 'up')).phases).toEqual([])
  })

  it('a plan that only has to wait has one phase with no actions', () => {
    const facts = { ...convergedHostFacts(built.input, hostIdOf('two')), node: 'notReady' as const }
    const { phases } = buildPlan(
      withFacts(
        built.input,
        { [hostIdOf('one')]: convergedHostFacts(built.input, hostIdOf('one')), [hostIdOf('two')]: facts },
        'up',
      ),
    )
    expect(phases).toMatchObject([{ lines: [], waits: [{ key: `node@${hostIdOf('two')}` }] }])
  })

  it('buildPlan stops after one phase when choosing roles and addresses gave a fatal finding', () => {
    const { phases, findings } = buildPlan(built.input, {
      runnersUp: [],
      findings: [{ level: 'fatal', said: { code: 'finding.to-sqlite', args: { cluster: 'home' } }, on: [] }],
    })
    expect(phases).toHaveLength(1)
    expect(findings).toHaveLength(1)
  })

  it("reports a plan that doesn't converge only when no other fatal finding explains it", () => {
    const seed = hostIdOf('one')
    const input = withFacts(built.input, {
      [seed]: { ...convergedHostFacts(built.input, seed), binary: null },
      [hostIdOf('two')]: convergedHostFacts(built.input, hostIdOf('two')),
    })
    const stuck = { ...input, resolved: { ...input.resolved, artifacts: {} } }
    const bare = withFacts(stuck, { [seed]: { k3s: null } })
    const codesOf = (given: typeof bare): readonly string[] =>
      buildPlan(given).findings.map(({ said: message }) => message.code)
    expect(codesOf(bare)).toEqual(['finding.no-hash'])
    expect(codesOf({ ...bare, isPredicted: true })).toEqual(['finding.unsettled'])
  })
})

/** Builds a host with random labels, architecture, size and connection state. */
const anyHost = (random: () => number, index: number): HostView => {
  const pick = <T>(...values: readonly [T, ...T[]]): T =>
    values[Math.floor(random() * values.length)] ?? values[0]
  const name = `h${index}`
  const labels = { role: pick('worker', 'server'), site: pick('a', 'b') }
  return buildHost({
    name,
    ip: `10.0.0.${index + 1}`,
    labels,
    arch: pick('amd64', 'arm64'),
    online: random() > 0.2,
    measured: { memoryMb: pick(1024, 8192), cpus: pick(1, 8) },
  })
}

const anyFacts = (random: () => number, converged: HostFacts, role: Role): Partial<HostFacts> => {
  if (random() < 0.4) return BARE_HOST_FACTS
  const k3s = {
    role,
    state: (['stopped', 'starting', 'active', 'failed'] as const)[Math.floor(random() * 4)] ?? 'active',
    wasActive: random() < 0.5,
    current: random() < 0.5,
    incarnation: 1,
  }
  return {
    binary: random() < 0.5 ? converged.binary : { version: 'v1.36.1+k3s1', sha256: 'e'.repeat(64) },
    config: random() < 0.5 ? converged.config : { text: 'older', overridden: {} },
    claim: random() < 0.8 ? converged.claim : null,
    k3s: converged.k3s === null || random() < 0.2 ? null : k3s,
    node: (['absent', 'notReady', 'ready', 'cordoned'] as const)[Math.floor(random() * 4)] ?? 'ready',
  }
}

describe('plans for random hosts in random states', () => {
  it.each(Array.from({ length: 150 }, (_, seed) => seed))(
    'random seed %i: the plan converges, and its final state needs no more actions',
    (seed) => {
      const random = seededRandom(seed + 1)
      const count = 1 + Math.floor(random() * 12)
      const spec = buildSpec({
        servers: { count: 1, spread: 'site' },
        agents: { select: random() < 0.5 ? {} : { role: 'worker' } },
        options: random() < 0.5 ? {} : { debug: true },
      })
      const built = buildPlannerInput({
        hosts: Array.from({ length: count }, (_, index) => anyHost(random, index)),
        spec,
      })
      const ids = Object.keys(built.resolved.roles) as HostId[]
      const facts = Object.fromEntries(
        ids.map((id) => [
          id,
          anyFacts(random, convergedHostFacts(built.input, id), built.resolved.roles[id] ?? 'agent'),
        ]),
      )
      const requests =
        random() < 0.3
          ? [buildRequest(random() < 0.5 ? 'kubeconfig' : 'delete-cluster', {}, { id: 'b' })]
          : []
      const input = deepFreeze({ ...withFacts(built.input, facts, random() < 0.5 ? 'up' : 'down'), requests })
      const { findings, phases } = buildPlan(input)
      expect(findings.map(({ said: message }) => message.code)).not.toContain('finding.unsettled')
      expect(
        findings
          .map(({ said: message }) => message.code)
          .filter((code) =>
            [
              'finding.two-changes',
              'finding.not-reachable',
              'finding.not-first-last',
              'finding.agents-first',
            ].includes(code),
          ),
      ).toEqual([])
      expect(phases.length).toBeLessThan(maxRoundsOf(input))

      let { view } = input
      for (const { lines, waits } of phases) {
        view = applyPredictedEffects(
          view,
          lines.map(({ action }) => action),
          input.now,
        )
        const assumed = [...waits, ...lines.flatMap((line) => line.waits)].map(({ assume }) => assume)
        view = applyPatches(view, assumed, input.now)
      }
      const left = planRound({ ...input, view })
      expect(left.actions).toEqual([])
      expect(faultToleranceOf({ ...input, view }).members).toBe(
        requests[0]?.kind === 'delete-cluster' ? 0 : 1,
      )
    },
  )
})
