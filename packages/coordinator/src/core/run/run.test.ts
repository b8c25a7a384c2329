import type { Run, RunState } from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { describe, expect, it } from 'vitest'
import {
  canRetryRun,
  isRunActive,
  isRunInterrupted,
  isRunOver,
  agentsSkippedBy,
  type RunEvent,
  startRun,
  transitionRun,
  approvalNeededMessage,
} from './run.ts'

const message = { code: 'run.asks.new', args: { kind: 'k3s.start', host: 'one' } } as const
const STATES: readonly RunState[] = [
  { kind: 'running' },
  { kind: 'waiting' },
  { kind: 'asking', said: message },
  { kind: 'failed', said: message },
  { kind: 'cancelled', by: 'anna' },
  { kind: 'superseded', by: 'run-2' },
  { kind: 'done' },
]
const inState = (state: RunState): Run => ({ ...startRun('run-1', 'hash'), state })
const after = (state: RunState, event: RunEvent): string => transitionRun(inState(state), event).state.kind
const all = (event: RunEvent): readonly string[] => STATES.map((state) => after(state, event))

describe('run state machine', () => {
  it("a run that a person pauses during a shutdown doesn't continue by itself", () => {
    const interrupted = transitionRun(inState({ kind: 'running' }), { kind: 'interrupted' })
    const paused = transitionRun(interrupted, { kind: 'paused', by: 'anna' })
    expect([interrupted, paused].map(isRunInterrupted)).toEqual([true, false])
  })

  it("a newly approved plan's run starts in the running state, with no attempts", () =>
    expect(startRun('run-1', 'hash')).toEqual({
      id: 'run-1',
      planId: 'hash',
      attempts: {},
      state: { kind: 'running' },
    }))

  it('a run finishes despite offline agents, and lists the agents that it skipped', () => {
    const left = [hostIdOf('two')]
    const event: RunEvent = { kind: 'planned', actions: 0, waits: 0, open: 0, left }
    const run = transitionRun(inState({ kind: 'waiting' }), event)
    expect(run.state).toEqual({ kind: 'done', left })
    expect(agentsSkippedBy(run)).toEqual(left)
    expect(agentsSkippedBy(inState({ kind: 'done' }))).toEqual([])
  })

  it('a rolled-back change stops the run, even one that finished without that agent', () => {
    const event: RunEvent = { kind: 'order-failed', key: 'start', code: 'k3s.rolled-back', said: message }
    const skipped: RunState = { kind: 'done', left: [hostIdOf('two')] }
    expect(after({ kind: 'running' }, event)).toBe('asking')
    expect(after(skipped, event)).toBe('failed')
    expect(after(skipped, { ...event, code: 'k3s.start' })).toBe('done')
  })

  it.each<[string, RunEvent, readonly string[]]>([
    [
      'something to do',
      { kind: 'planned', actions: 1, waits: 3, open: 0 },
      ['running', 'running', 'asking', 'failed', 'cancelled', 'superseded', 'done'],
    ],
    [
      'orders in flight',
      { kind: 'planned', actions: 0, waits: 1, open: 1 },
      ['running', 'running', 'asking', 'failed', 'cancelled', 'superseded', 'done'],
    ],
    [
      'waits only',
      { kind: 'planned', actions: 0, waits: 1, open: 0 },
      ['waiting', 'waiting', 'asking', 'failed', 'cancelled', 'superseded', 'done'],
    ],
    [
      'nothing left',
      { kind: 'planned', actions: 0, waits: 0, open: 0 },
      ['done', 'done', 'asking', 'failed', 'cancelled', 'superseded', 'done'],
    ],
    [
      'a question',
      { kind: 'asks', said: message },
      ['asking', 'asking', 'asking', 'failed', 'cancelled', 'superseded', 'done'],
    ],
    [
      'a fatal finding',
      { kind: 'fatal', said: message },
      ['failed', 'failed', 'asking', 'failed', 'cancelled', 'superseded', 'done'],
    ],
    [
      'a cancel',
      { kind: 'cancelled', by: 'anna' },
      ['cancelled', 'cancelled', 'cancelled', 'cancelled', 'cancelled', 'superseded', 'done'],
    ],
    [
      'a newer approval',
      { kind: 'superseded', by: 'run-2' },
      ['superseded', 'superseded', 'superseded', 'superseded', 'superseded', 'superseded', 'done'],
    ],
    [
      'a retry',
      { kind: 'retried' },
      ['running', 'waiting', 'running', 'running', 'running', 'superseded', 'done'],
    ],
    [
      'a failure that may pass',
      { kind: 'order-failed', key: 'k', code: 'k3s.start', said: message },
      ['running', 'waiting', 'asking', 'failed', 'cancelled', 'superseded', 'done'],
    ],
    [
      'a failure that will not',
      { kind: 'order-failed', key: 'k', code: 'binary.hash', said: message },
      ['asking', 'asking', 'asking', 'failed', 'cancelled', 'superseded', 'done'],
    ],
  ])('every run state has the expected next state after the event: %s', (_what, event, kinds) =>
    expect(all(event)).toEqual(kinds),
  )

  it("a run counts each action's sends, successes and failures, even after it is cancelled", () => {
    const events: readonly RunEvent[] = [
      { kind: 'sent', keys: ['k'] },
      { kind: 'order-failed', key: 'k', code: 'step.tool', said: message },
      { kind: 'sent', keys: ['k'] },
      { kind: 'cancelled', by: 'anna' },
      { kind: 'order-done', key: 'k' },
    ]
    expect(events.reduce(transitionRun, startRun('run-1', 'hash')).attempts).toEqual({
      k: { sent: 2, done: 1, failed: 1 },
    })
  })

  it('retrying a run resets its failure counts, but remembers completed actions', () => {
    const attempts = {
      a: { sent: 4, done: 0, failed: 4 },
      b: { sent: 2, done: 1, failed: 1 },
      c: { sent: 1, done: 1, failed: 0 },
      d: { sent: 2, done: 0, failed: 0 },
    }
    const asking = { ...inState({ kind: 'asking', said: message }), attempts }
    expect(transitionRun(asking, { kind: 'retried' }).attempts).toEqual({
      a: { sent: 0, done: 0, failed: 0 },
      b: { sent: 1, done: 1, failed: 0 },
      c: { sent: 1, done: 1, failed: 0 },
      d: { sent: 0, done: 0, failed: 0 },
    })
  })

  it('each run state is exactly one of active, retryable or over', () => {
    expect(
      STATES.map((state) =>
        [isRunActive({ state }), canRetryRun({ state }), isRunOver({ state })].map(Number).join(''),
      ),
    ).toEqual(['100', '100', '010', '010', '010', '001', '001'])
  })

  it("the message to the operator says whether an action failed too often or wasn't in the plan", () => {
    const failed = { ...startRun('run-1', 'hash'), attempts: { k: { sent: 4, done: 0, failed: 4 } } }
    expect(approvalNeededMessage(failed, { key: 'k', kind: 'k3s.start' }, 'one').args).toMatchObject({
      host: 'one',
      failed: 4,
    })
    expect(approvalNeededMessage(failed, { key: 'other', kind: 'k3s.start' }, 'one')).toEqual(message)
  })
})
