import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { describe, expect, it } from 'vitest'
import { startRun, transitionRun } from '../run/run.ts'
import { decideRound } from './decide-round.ts'
import { buildPlan } from './build-plan.ts'

const ONE = hostIdOf('one')
const built = buildPlannerInput({ hosts: [buildHost({ name: 'one' })] })
const approved = buildPlan(built.input, built)
const run = startRun('run-1', 'fc')
const converged = convergedPlannerInput(built.input)

describe('decideRound', () => {
  it('sends approved actions, counts the attempts and records when each wait started', () => {
    const round = decideRound(built.input, run, approved)
    expect(round.send.map(({ kind }) => kind)).toEqual(['binary.install'])
    expect(round.run?.attempts).toEqual({ [round.send[0]?.key ?? '']: { sent: 1, done: 0, failed: 0 } })
    expect(round.run?.state).toEqual({ kind: 'running' })
    const later = decideRound({ ...built.input, now: 7_000, waiting: round.waiting }, run, approved)
    expect(Object.values(round.waiting).every((since) => since === 0)).toBe(true)
    expect(Object.keys(round.waiting).map((key) => later.waiting[key])).toEqual(Object.values(round.waiting))
  })

  it("waits for a host don't run out while it is online and still installing k3s", () => {
    const first = decideRound(built.input, run, approved)
    const open = first.send.map((action) => ({ ...action, change: null, endedAt: null }))
    const waiting = Object.fromEntries(Object.keys(first.waiting).map((key) => [key, -45 * 60_000]))
    const stateWith = (more: object) =>
      decideRound({ ...built.input, waiting, ...more }, run, approved).run?.state.kind
    expect([stateWith({}), stateWith({ open })]).toEqual(['asking', 'running'])
  })

  it('sends nothing without an approval or for a cancelled run', () => {
    expect(decideRound(built.input, null, null)).toMatchObject({ send: [], run: null, end: null })
    const cancelled = transitionRun(run, { kind: 'cancelled', by: 'anna' })
    expect(decideRound(built.input, cancelled, approved)).toMatchObject({
      send: [],
      run: cancelled,
      end: null,
    })
  })

  it('a fatal finding stops all actions, and the operator is asked once it has lasted two minutes', () => {
    const late = { ...built.input.view.hosts[ONE], clone: false, state: 'suspended' as const }
    const input = {
      ...built.input,
      view: { ...built.input.view, hosts: { [ONE]: late } },
    } as typeof built.input
    const first = decideRound(input, run, approved)
    expect([first.send, first.run?.state.kind]).toEqual([[], 'waiting'])
    const asks = decideRound({ ...input, now: 120_001, waiting: first.waiting }, first.run, approved)
    expect(asks.run?.state).toMatchObject({ kind: 'asking', said: { code: 'finding.not-active' } })
  })

  it('completes the run when nothing is left to do', () => {
    const asked = {
      id: 'req-a',
      kind: 'restore',
      params: {},
      askedBy: 'anna',
      askedAt: 0,
      state: 'open',
    } as const
    const input = { ...converged, requests: [] }
    const { run: next, end } = decideRound(input, run, { ...approved, requests: [asked.id] })
    expect([next?.state, end]).toEqual([{ kind: 'done' }, { served: [], resolved: input.resolved }])
  })

  it('an unfinished step delays asking the operator until its host has been offline for a minute', () => {
    const input = withFacts(converged, { [ONE]: { binary: null } })
    const [action] = decideRound(input, run, null).round.actions
    if (action === undefined) throw new Error('nothing to do')
    const failed = { ...run, attempts: { [action.key]: { sent: 4, done: 0, failed: 4 } } }
    const two = hostIdOf('two')
    const other = buildHost({ name: 'two' })
    const stateAfter = (silentMs: number, online: boolean): string | undefined =>
      decideRound(
        {
          ...input,
          open: [{ key: `binary.install@${two}`, host: two } as (typeof input.open)[number]],
          view: {
            ...input.view,
            hosts: {
              ...input.view.hosts,
              [two]: { ...other, online: { value: online, seenAt: input.now - silentMs } },
            },
          },
        },
        failed,
        approved,
      ).run?.state.kind
    expect([stateAfter(1, true), stateAfter(1, false), stateAfter(60_000, false)]).toEqual([
      'running',
      'running',
      'asking',
    ])
  })

  it("when retries run out, the message to the operator includes the host's last error", () => {
    const input = withFacts(converged, { [ONE]: { binary: null } })
    const [action] = decideRound(input, run, null).round.actions
    if (action === undefined) throw new Error('nothing to do')
    const failed = { ...run, attempts: { [action.key]: { sent: 4, done: 0, failed: 4 } } }
    const tried = { [action.key]: { sent: 4, said: 'no space left' } }
    expect(decideRound({ ...input, tried }, failed, approved).run?.state).toMatchObject({
      kind: 'asking',
      said: { args: { message: 'no space left' } },
    })
  })
})
