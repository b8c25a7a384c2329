import {
  type Action,
  type Plan,
  type HostId,
  RequestIdSchema,
  type Run,
  createMessage,
  STEPS,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { startRun, transitionRun } from '../run/run.ts'
import { type ApprovalContext, checkApprovals, plannedToleranceBefore } from './check-approval.ts'
import { buildPlan } from './build-plan.ts'
import { makeAction } from '../planner/actions/action.ts'
import { planRound } from '../planner/plan-round.ts'
import { CA_CHANGE_AUTHORIZATION } from '../planner/host-setup/write-config.ts'
import { withCleanupAuthority } from '../planner/membership/replace-host-lost-hosts.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'

const built = buildPlannerInput({ hosts: [buildHost({ name: 'one' })] })
const predicted = buildPlan(built.input, built)
const actionsOf = ({ phases }: Plan): readonly Action[] =>
  phases.flatMap(({ lines }) => lines.map(({ action }) => action))
const [install, , start] = actionsOf(predicted)
if (install === undefined || start === undefined) throw new Error('the forecast is not as expected')
const run = startRun('run-1', 'fc')
const buildContext = (patch: Partial<ApprovalContext> = {}): ApprovalContext => ({
  run,
  plan: predicted,
  tolerates: 0,
  tried: {},
  ...patch,
})
const sent = (count: number): Run =>
  Array.from({ length: count }).reduce<Run>(
    (one) => transitionRun(one, { kind: 'sent', keys: [install.key] }),
    run,
  )

const verdictOf = (action: Action, context: ApprovalContext): unknown =>
  checkApprovals([action], context)[0]?.verdict

describe('an action in the approved plan', () => {
  it('an approved action may be sent once and retried three times, then needs the operator', () => {
    expect([0, 1, 2, 3, 4, 5].map((count) => verdictOf(install, buildContext({ run: sent(count) })))).toEqual(
      ['yes', 'retry', 'retry', 'retry', 'ask', 'ask'],
    )
  })

  it('allows two sends when the plan contains the action twice', () => {
    const [phase] = predicted.phases
    const twice = { ...predicted, phases: phase === undefined ? [] : [phase, ...predicted.phases] }
    expect(
      [0, 1, 2].map((count) => verdictOf(install, buildContext({ run: sent(count), plan: twice }))),
    ).toEqual(['yes', 'yes', 'retry'])
  })

  it.each(['asking', 'failed', 'cancelled', 'superseded', 'done'] as const)(
    "an approved action isn't sent while its run is in the state %s",
    (kind) => {
      const message = { code: 'run.done', args: {} } as const
      const state =
        kind === 'asking' || kind === 'failed'
          ? { kind, said: message }
          : kind === 'done'
            ? { kind }
            : { kind, by: 'anna' }
      expect(verdictOf(install, buildContext({ run: { ...run, state } }))).toBe('ask')
    },
  )

  it('returns the planned fault tolerance before an action, and null for an unplanned one', () => {
    expect(plannedToleranceBefore(install, { run, plan: predicted })).toBe(0)
    expect(
      plannedToleranceBefore({ ...install, key: 'other' as typeof install.key }, { run, plan: predicted }),
    ).toBeNull()
  })

  it('allows a config write to differ from the plan in its join URL only', () => {
    const config = actionsOf(predicted).find((action) => action.kind === 'k3s.config')
    if (config?.kind !== 'k3s.config') throw new Error('no settings are written')
    const other = (more: object): Action =>
      makeAction(
        ['k3s.config', config.host],
        { ...config.params, config: { ...config.params.config, ...more } },
        config.why,
      )
    expect(
      [{ server: 'https://10.0.0.12:6443' }, { debug: true }].map((more) =>
        verdictOf(other(more), buildContext()),
      ),
    ).toEqual(['yes', 'ask'])
  })

  it('allows a different server than planned to take a snapshot', () => {
    const take = (host: HostId, name = 'before'): Action =>
      makeAction(
        ['snapshot.take', host],
        { name, cluster: built.input.spec.cluster, incarnation: 1, datastore: 'etcd' },
        install.why,
      )
    const [phase] = predicted.phases
    const lines = (phase?.lines ?? []).slice(0, 1).map((line) => ({ ...line, action: take(install.host) }))
    const approved: Plan = { ...predicted, phases: [{ lines, waits: [] }] }
    const other = 'h-cccccccccccccccc' as HostId
    expect(verdictOf(take(other), buildContext({ plan: approved }))).toBe('yes')
    expect(verdictOf(take(other, 'after'), buildContext({ plan: approved }))).toBe('ask')
  })

  it('an approved action may be sent while its run is in the waiting state', () =>
    expect(verdictOf(install, buildContext({ run: { ...run, state: { kind: 'waiting' } } }))).toBe('yes'))

  it('holds a server change back while fault tolerance is lower than planned', () => {
    const [first, second, ...rest] = predicted.phases
    const prepare = [first, second].flatMap((phase) =>
      phase === undefined
        ? []
        : [{ ...phase, lines: phase.lines.map((line) => ({ ...line, tolerates: 1 })) }],
    )
    const tolerant: Plan = { ...predicted, phases: [...prepare, ...rest] }
    expect(verdictOf(start, buildContext({ plan: tolerant, tolerates: 0 }))).toBe('ask')
    expect(verdictOf(start, buildContext({ plan: tolerant, tolerates: 1 }))).toBe('yes')
    expect(
      verdictOf(start, buildContext({ plan: tolerant, tolerates: 0, voteless: new Set([start.host]) })),
    ).toBe('yes')
    expect(verdictOf(install, buildContext({ plan: tolerant, tolerates: 0 }))).toBe('yes')
  })
})

describe('a server and an agent that leave together', () => {
  it.each([
    { servers: ['one', 'two', 'three'], left: 0 },
    { servers: ['one', 'two', 'three', 'four', 'five'], left: 1 },
  ])('lets the agent leave after the server, with $left tolerated failures left', ({ servers, left }) => {
    const hosts = [...servers, 'worker'].map((name, at) => buildHost({ name, ip: `10.0.0.${11 + at}` }))
    const spec = buildSpec({ servers: { names: servers }, agents: { names: ['worker'] } })
    const input = convergedPlannerInput(buildPlannerInput({ hosts, spec }).input)
    const leaving = ['three', 'worker'].map(hostIdOf)
    const plan = buildPlan({ ...input, resolved: { ...input.resolved, leaving } })
    const [ofServer, ofAgent] = leaving.map((id) => actionsOf(plan).filter(({ change }) => change === id))
    const removed = transitionRun(run, { kind: 'sent', keys: ofServer.map(({ key }) => key) })
    const uninstall = ofAgent.find(({ kind }) => kind === 'k3s.uninstall')
    const verdicts = (action: Action, tolerates: number) =>
      [run, removed].map((one) => verdictOf(action, buildContext({ run: one, plan, tolerates })))
    expect(verdicts(uninstall, left)).toEqual(['ask', 'yes'])
    expect(verdicts(uninstall, left - 1)).toEqual(['ask', 'ask'])
    expect(verdicts(ofServer[1], left)).toEqual(['ask', 'ask'])
  })
})

describe("an action that isn't in the approved plan", () => {
  it('an action whose params differ from the approved plan needs a new approval', () => {
    const hosts = Object.fromEntries(
      Object.keys(built.resolved.roles).map((id) => [
        id,
        { binary: convergedHostFacts(built.input, id as HostId).binary },
      ]),
    )
    const other = {
      ...withFacts(built.input, hosts),
      spec: { ...built.input.spec, options: { debug: true } },
    }
    const config = planRound(other).actions.find(({ kind }) => kind === 'k3s.config')
    expect(config === undefined ? null : verdictOf(config, buildContext())).toBe('ask')
  })

  it("an action needs the operator's approval when no plan was approved", () => {
    expect(verdictOf(install, buildContext({ run: null, plan: null }))).toBe('ask')
  })

  it("a non-disruptive action for a user's request is allowed with or without an approved plan", () => {
    const request = RequestIdSchema.parse(`req-${'a'.repeat(16)}`)
    const read = makeAction(
      ['kubeconfig.read', install.host],
      { request, server: 'https://10.0.0.11:6443', context: built.input.spec.cluster },
      install.why,
    )
    expect(verdictOf(read, buildContext())).toBe('yes')
    expect(verdictOf(read, buildContext({ run: null, plan: null }))).toBe('yes')
    const take = {
      name: 'a',
      cluster: built.input.spec.cluster,
      incarnation: 1,
      datastore: 'sqlite',
    } as const
    const taking = (params: object): Action =>
      makeAction(['snapshot.take', install.host], { ...take, ...params }, install.why)
    expect(verdictOf(taking({}), buildContext())).toBe('ask')
    expect(verdictOf(taking({ request }), buildContext({ run: null, plan: null }))).toBe('yes')
    expect(verdictOf({ ...read, class: 'destroy' }, buildContext())).toBe('ask')
    const attempts = { ...run, attempts: { [read.key]: { sent: 4, done: 0, failed: 4 } } }
    expect(verdictOf(read, buildContext({ run: attempts }))).toBe('ask')
  })
})

describe('a config write that pins tokens to another CA', () => {
  const config = actionsOf(predicted).find(({ kind }) => kind === 'k3s.config')
  if (config?.kind !== 'k3s.config') throw new Error('the forecast writes no settings')
  const { cluster, incarnation } = config.params.claim
  const other = makeAction(
    ['k3s.config', config.host],
    { ...config.params, held: { ca: 1 } },
    createMessage('why.config.ca', { host: 'one', cluster }),
  )
  const renamed: Action = { ...other, authority: CA_CHANGE_AUTHORIZATION }
  const rotate = (what: 'ca' | 'server-token'): Plan => {
    const action = makeAction(['k3s.rotate', config.host], { cluster, incarnation, what, to: 1 }, config.why)
    const [phase] = predicted.phases
    const [line] = phase?.lines ?? []
    return phase === undefined || line === undefined
      ? predicted
      : { ...predicted, phases: [{ ...phase, lines: [{ ...line, action }] }] }
  }

  it('an unplanned token rewrite for a new CA is allowed only if the plan rotates the CA', () => {
    expect(verdictOf(renamed, buildContext({ plan: rotate('ca') }))).toBe('yes')
    expect(verdictOf(renamed, buildContext({ plan: rotate('server-token') }))).toBe('ask')
    expect(verdictOf(other, buildContext({ plan: rotate('ca') }))).toBe('ask')
  })
})

it('resets the retry count for cleaning up a lost host when the run is resumed', () => {
  const gone = hostIdOf('gone')
  const params = { ...STEPS['node.delete'].example, member: gone }
  const made = makeAction(['node.delete', install.host], params, createMessage('why.leave', { host: 'gone' }))
  const lost = { [gone]: { role: 'server', at: 1 } } as const
  const clean = withCleanupAuthority({ ...built.resolved, lost }, { ...made, change: gone })
  const exhausted = { tried: { [clean.key]: { sent: 4, said: '' } } }
  expect(verdictOf(clean, buildContext(exhausted))).toBe('yes')
  expect(verdictOf(clean, buildContext({ ...exhausted, run: null }))).toBe('ask')
})

it("a stored plan omits action.authority and wait.kind, so its hash doesn't depend on them", () => {
  const requests = [buildRequest('kubeconfig')]
  const lines = buildPlan({ ...built.input, requests }, built).phases.flatMap((phase) => phase.lines)
  const waits = lines.flatMap((line) => line.waits)
  expect([lines.some(({ action }) => 'request' in action.params), waits.length > 0]).toEqual([true, true])
  expect(lines.filter(({ action }) => 'authority' in action)).toEqual([])
  expect(waits.filter((wait) => 'kind' in wait)).toEqual([])
})
