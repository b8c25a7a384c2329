import { type ClusterSpec, formatMessage, type Plan, type Request } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { hostNameOf } from '../planner/cluster-state/names.ts'
import { buildPlan } from '../reconciler/build-plan.ts'
import { decideRound } from '../reconciler/decide-round.ts'
import { startRun } from '../run/run.ts'
import { outlinePlan } from './outline.ts'

const hosts = ['one', 'two', 'three'].map((name, at) => buildHost({ name, ip: `10.0.0.1${String(at)}` }))
const SPEC = buildSpec({ agents: { names: ['two'] } })
const NEWER = { ...SPEC, k3s: { ...SPEC.k3s, version: 'v1.36.3+k3s1' } }
const bare = buildPlannerInput({ hosts, spec: SPEC }).input
const running = convergedPlannerInput(bare)

const inputFor = (spec: ClusterSpec, requests: readonly object[] = []) =>
  buildPlannerInput({
    hosts: Object.values(running.view.hosts),
    spec,
    previous: running.resolved,
    approved: SPEC,
    requests: requests.map((one) => ({ id: 'req-aaaaaaaaaaaaaaaa', state: 'open', ...one })) as Request[],
  }).input

/** The builder gives every version the same hash. */
const withOwnHash = (input: typeof running) =>
  input.spec.k3s.version === SPEC.k3s.version
    ? input
    : {
        ...input,
        resolved: { ...input.resolved, artifacts: { amd64: { binary: 'c'.repeat(64), images: [] } } },
      }

const planOf = (input: typeof running): Plan =>
  buildPlan({ ...withOwnHash(input), view: { ...input.view, facts: running.view.facts } }, undefined, {
    earlier: [running],
  })

const outlineOf = (plan: Plan, found: typeof running | null = running, requests: readonly Request[] = []) =>
  outlinePlan({ plan, found, requests, nameOf: (id) => hostNameOf(bare, id) })
const phrasesOf = (...args: Parameters<typeof outlineOf>) => outlineOf(...args).does.map(formatMessage)

it("a new cluster's plan counts its hosts", () => {
  expect(phrasesOf(buildPlan(bare), null)[0]).toBe('creates home with 1 server and 1 agent')
})

const CHANGES: [ClusterSpec, string[]][] = [
  [SPEC, ['changes nothing']],
  [NEWER, ['upgrades k3s from v1.36.2+k3s1 to v1.36.3+k3s1 on one, two']],
  [{ ...SPEC, snapshots: false }, ['updates the snapshot schedule on one', 'changes snapshots']],
  [buildSpec(), ['removes two', 'wipes two after moving every volume away']],
  [buildSpec({ agents: { names: ['two', 'three'] } }), ['adds 1 agent (three)']],
]

it.each(CHANGES)('a plan says what its steps do to the hosts (case %#)', (spec, expected) => {
  expect(phrasesOf(planOf(inputFor(spec)))).toEqual(expected)
})

it.each(CHANGES)(
  'a plan that was stored without effects gets them from its steps (case %#)',
  (spec, expected) => {
    const { effects: _effects, ...stored } = planOf(inputFor(spec))
    expect(phrasesOf(stored)).toEqual(expected)
  },
)

it.each([
  ['delete-cluster', { without: [] }, 'deletes home with all its data'],
  ['delete-cluster', { without: [], release: true }, 'releases home from Drover and leaves its k3s running'],
  ['restore', { snapshot: 's' }, 'restores home from snapshot s'],
  ['delete-snapshot', { snapshot: 's' }, 'deletes snapshot s'],
])('a plan describes a %s request with params %j', (kind, params, expected) => {
  expect(phrasesOf(planOf(inputFor(SPEC, [{ kind, params }])))[0]).toBe(expected)
})

it('an operator may approve a rotation, but not a restore or a request that is no longer stored', () => {
  const plan = { ...buildPlan(bare), requests: ['q-1'] }
  const rightFor = (...requests: readonly object[]): string =>
    outlineOf(plan, running, requests as Request[]).right
  expect([
    rightFor({ kind: 'rotate', params: { what: 'certificates' } }),
    rightFor({ kind: 'restore', params: { snapshot: 'a' } }),
    rightFor(),
  ]).toEqual(['operate', 'admin', 'admin'])
})

describe('a run and its approved effects', () => {
  const two = hostIdOf('two')
  const { k3s } = running.view.hosts[two]?.own ?? {}
  const outdated = (runs: string) =>
    withFacts(running, { [two]: { k3s: k3s ? { ...k3s, current: false, runs } : null } })
  const restart = planOf(outdated(SPEC.k3s.version))
  const run = startRun('run-1', 'fc-1')

  it('stops before an approved restart that would now change the version too', () => {
    expect(decideRound(outdated(SPEC.k3s.version), run, restart).send).toMatchObject([{ kind: 'k3s.start' }])
    expect(decideRound(outdated('v1.36.1+k3s1'), run, restart)).toMatchObject({
      send: [],
      run: {
        state: {
          kind: 'asking',
          said: { args: { effects: 'upgrades k3s from v1.36.1+k3s1 to v1.36.2+k3s1 on two' } },
        },
      },
    })
  })

  it('fails if it has no step left, but a host lacks the planned version', () => {
    const { run: after, end } = decideRound(running, run, planOf(inputFor(NEWER)))
    expect(after?.state).toMatchObject({ kind: 'failed', said: { code: 'run.undelivered' } })
    expect(end).toBeNull()
  })
})
