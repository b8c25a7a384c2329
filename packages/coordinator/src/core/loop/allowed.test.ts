import {
  type Action,
  type Forecast,
  type HostId,
  RequestIdSchema,
  type Run,
  say,
  STEPS,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { settledFacts, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { describe, expect, it } from 'vitest'
import { startRun, transitionRun } from '../run/run.ts'
import { type ApprovalContext, judgeAll, toleratedBefore } from './allowed.ts'
import { forecast } from './forecast.ts'
import { makeAction } from '../planner/actions/action.ts'
import { planCluster } from '../planner/plan-cluster.ts'

const built = buildInput({ hosts: [buildHost({ name: 'one' })] })
const predicted = forecast(built.input, built)
const actionsOf = ({ phases }: Forecast): readonly Action[] =>
  phases.flatMap(({ lines }) => lines.map(({ action }) => action))
const [install, , start] = actionsOf(predicted)
if (install === undefined || start === undefined) throw new Error('the forecast is not as expected')
const run = startRun('run-1', 'fc')
const held = (patch: Partial<ApprovalContext> = {}): ApprovalContext => ({
  run,
  forecast: predicted,
  tolerates: 0,
  tried: {},
  ...patch,
})
const sent = (count: number): Run =>
  Array.from({ length: count }).reduce<Run>(
    (one) => transitionRun(one, { kind: 'sent', key: install.key }),
    run,
  )

const allowed = (action: Action, context: ApprovalContext): unknown => judgeAll([action], context)[0]?.verdict

describe('an action in the approved plan', () => {
  it('allows it once, then three retries, then asks the operator', () => {
    expect([0, 1, 2, 3, 4, 5].map((count) => allowed(install, held({ run: sent(count) })))).toEqual([
      'yes',
      'retry',
      'retry',
      'retry',
      'ask',
      'ask',
    ])
  })

  it('allows two sends when the plan contains the action twice', () => {
    const [phase] = predicted.phases
    const twice = { ...predicted, phases: phase === undefined ? [] : [phase, ...predicted.phases] }
    expect([0, 1, 2].map((count) => allowed(install, held({ run: sent(count), forecast: twice })))).toEqual([
      'yes',
      'yes',
      'retry',
    ])
  })

  it.each(['asking', 'failed', 'cancelled', 'superseded', 'done'] as const)(
    'holds the action back while the run is %s',
    (kind) => {
      const said = { code: 'run.done', args: {} } as const
      const state =
        kind === 'asking' || kind === 'failed'
          ? { kind, said }
          : kind === 'done'
            ? { kind }
            : { kind, by: 'anna' }
      expect(allowed(install, held({ run: { ...run, state } }))).toBe('ask')
    },
  )

  it('returns the planned fault tolerance before an action, and null for an unplanned one', () => {
    expect(toleratedBefore(install, predicted)).toBe(0)
    expect(toleratedBefore({ ...install, key: 'other' as typeof install.key }, predicted)).toBeNull()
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
      [{ server: 'https://10.0.0.12:6443' }, { debug: true }].map((more) => allowed(other(more), held())),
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
    const approved: Forecast = { ...predicted, phases: [{ lines, waits: [] }] }
    const other = 'h-cccccccccccccccc' as HostId
    expect(allowed(take(other), held({ forecast: approved }))).toBe('yes')
    expect(allowed(take(other, 'after'), held({ forecast: approved }))).toBe('ask')
  })

  it('allows the action while the run is waiting', () =>
    expect(allowed(install, held({ run: { ...run, state: { kind: 'waiting' } } }))).toBe('yes'))

  it('holds a server change back while fault tolerance is lower than planned', () => {
    const [first, second, ...rest] = predicted.phases
    const prepare = [first, second].flatMap((phase) =>
      phase === undefined
        ? []
        : [{ ...phase, lines: phase.lines.map((line) => ({ ...line, tolerates: 1 })) }],
    )
    const tolerant: Forecast = { ...predicted, phases: [...prepare, ...rest] }
    expect(allowed(start, held({ forecast: tolerant, tolerates: 0 }))).toBe('ask')
    expect(allowed(start, held({ forecast: tolerant, tolerates: 1 }))).toBe('yes')
    expect(allowed(start, held({ forecast: tolerant, tolerates: 0, voteless: new Set([start.host]) }))).toBe(
      'yes',
    )
    expect(allowed(install, held({ forecast: tolerant, tolerates: 0 }))).toBe('yes')
  })
})

describe("an action that isn't in the approved plan", () => {
  it('asks the operator when the params differ from the plan', () => {
    const hosts = Object.fromEntries(
      Object.keys(built.settled.roles).map((id) => [
        id,
        { binary: settledFacts(built.input, id as HostId).binary },
      ]),
    )
    const other = {
      ...withFacts(built.input, hosts),
      spec: { ...built.input.spec, options: { debug: true } },
    }
    const config = planCluster(other).actions.find(({ kind }) => kind === 'k3s.config')
    expect(config === undefined ? null : allowed(config, held())).toBe('ask')
  })

  it('asks the operator when nothing was approved', () => {
    expect(allowed(install, held({ run: null, forecast: null }))).toBe('ask')
  })

  it("allows a non-disruptive action for a user's request, with or without a run", () => {
    const request = RequestIdSchema.parse(`req-${'a'.repeat(16)}`)
    const read = makeAction(
      ['kubeconfig.read', install.host],
      { request, server: 'https://10.0.0.11:6443', context: built.input.spec.cluster },
      install.why,
    )
    expect(allowed(read, held())).toBe('yes')
    expect(allowed(read, held({ run: null, forecast: null }))).toBe('yes')
    const take = {
      name: 'a',
      cluster: built.input.spec.cluster,
      incarnation: 1,
      datastore: 'sqlite',
    } as const
    const taking = (params: object): Action =>
      makeAction(['snapshot.take', install.host], { ...take, ...params }, install.why)
    expect(allowed(taking({}), held())).toBe('ask')
    expect(allowed(taking({ request }), held({ run: null, forecast: null }))).toBe('yes')
    expect(allowed({ ...read, class: 'destroy' }, held())).toBe('ask')
    const attempts = { ...run, attempts: { [read.key]: { sent: 4, done: 0, failed: 4 } } }
    expect(allowed(read, held({ run: attempts }))).toBe('ask')
  })
})

describe('a config write that pins tokens to another CA', () => {
  const config = actionsOf(predicted).find(({ kind }) => kind === 'k3s.config')
  if (config?.kind !== 'k3s.config') throw new Error('the forecast writes no settings')
  const { cluster, incarnation } = config.params.claim
  const renamed = makeAction(
    ['k3s.config', config.host],
    { ...config.params, held: { ca: 1 } },
    say('why.config.ca', { host: 'one', cluster }),
  )
  const rotate = (what: 'ca' | 'server-token'): Forecast => {
    const action = makeAction(['k3s.rotate', config.host], { cluster, incarnation, what, to: 1 }, config.why)
    const [phase] = predicted.phases
    const [line] = phase?.lines ?? []
    return phase === undefined || line === undefined
      ? predicted
      : { ...predicted, phases: [{ ...phase, lines: [{ ...line, action }] }] }
  }

  it('allows the write only when the plan rotates the CA', () => {
    expect(allowed(renamed, held({ forecast: rotate('ca') }))).toBe('yes')
    expect(allowed(renamed, held({ forecast: rotate('server-token') }))).toBe('ask')
    const other = { ...renamed, why: say('why.config', { host: 'one' }) }
    expect(allowed(other, held({ forecast: rotate('ca') }))).toBe('ask')
  })
})

it('resets the retry count for cleaning up a lost host when the run is resumed', () => {
  const gone = hostIdOf('gone')
  const params = { ...STEPS['node.delete'].example, member: gone }
  const made = makeAction(['node.delete', install.host], params, say('why.leave', { host: 'gone' }))
  const clean = { ...made, change: gone }
  const often = {
    lost: { [gone]: { role: 'server', at: 1 } },
    tried: { [clean.key]: { sent: 4, said: '' } },
  } as const
  expect(allowed(clean, held(often))).toBe('yes')
  expect(allowed(clean, held({ ...often, run: null }))).toBe('ask')
})
