import { createMessage, type RunState } from '@drover/protocol'
import { expect, it } from 'vitest'
import { afterRunInFront, keepsRecovery, staysBeneath } from './open-runs.ts'
import type { RunKind, RunOrigin } from './purpose.ts'
import { PAUSED_BY_RESTORE, startRun } from './run.ts'

const said = createMessage('run.limit')
const STATES = {
  running: { kind: 'running' },
  done: { kind: 'done' },
  failed: { kind: 'failed', said },
  cancelled: { kind: 'cancelled', by: 'anna' },
  paused: { kind: 'paused', said },
  asking: { kind: 'asking', said },
  'timed-out': { kind: 'asking', said, cause: 'wait' },
  restored: PAUSED_BY_RESTORE,
} satisfies Record<string, RunState>

/** Reads `STATE KIND [ORIGIN]`. The kind `recovery` is a run of the spec that starts one. */
const runOf = (text: string) => {
  const [state, kind, origin = 'user'] = text.split(' ')
  return {
    ...startRun('run-a', 'fc-a'),
    state: STATES[state as keyof typeof STATES] as RunState,
    kind: (kind === 'recovery' ? 'spec' : kind) as RunKind,
    origin: origin as RunOrigin,
    isRecovery: kind === 'recovery',
    isSpecRun: kind === 'spec' || kind === 'rotate',
  }
}

it.each([
  ['running os-update os-updates', 'shutdown', true],
  ['asking restore', 'shutdown', true],
  ['running shutdown', 'shutdown', false],
  ['running reboot', 'restore', false],
  ['running reboot', 'delete-cluster', false],
  ['asking reboot os-updates', 'upkeep', false],
  ['paused reboot rollout/ro-a', 'upkeep', true],
  ['asking restore-volumes', 'spec follow-addresses', true],
  ['asking drain', 'recovery', true],
  ['asking spec auto-patch/ro-a', 'upkeep repair', true],
  ['asking rotate renew-certificates', 'upkeep', true],
  ['asking upkeep', 'upkeep', false],
  ['asking upkeep', 'spec', false],
  ['asking spec', 'recovery', false],
  ['asking spec', 'os-update', false],
  ['running rotate', 'spec', false],
  ['running os-update', 'spec', true],
  ['running restore-volumes', 'spec', false],
  ['asking reboot', 'spec', false],
  ['running spec', 'drain', true],
  ['asking upkeep', 'restore-volumes', true],
  ['asking reboot', 'drain', false],
  ['running reboot', 'reboot', false],
])('a run that is "%s" stays open beneath a new "%s": %s', (open, next, stays) => {
  expect(staysBeneath(runOf(open), runOf(`running ${next}`))).toBe(stays)
})

it.each([
  ['asking', 'spec', true],
  ['failed', 'reboot', true],
  ['cancelled', 'spec', false],
  ['restored', 'spec', false],
  ['running', 'recovery', false],
  ['running', 'restore', false],
])('a recovery whose run is %s outlasts a new "%s": %s', (state, next, stays) => {
  expect(keepsRecovery(runOf(`${state} spec`), runOf(`running ${next}`))).toBe(stays)
})

it.each([
  ['timed-out spec', 'done upkeep', 'waiting'],
  ['timed-out reboot', 'done spec', 'waiting'],
  ['timed-out spec', 'done reboot', 'asking'],
  ['timed-out spec', 'cancelled upkeep', 'asking'],
  ['timed-out restore-volumes', 'done upkeep', 'asking'],
  ['asking spec', 'done upkeep', 'asking'],
  ['paused spec', 'done upkeep', 'paused'],
  ['running spec', 'cancelled upkeep', 'asking'],
  ['running spec', 'cancelled reboot', 'running'],
  ['running spec', 'failed reboot', 'asking'],
])('a run that is "%s" beneath one that ends as "%s" is then %s', (beneath, front, state) => {
  expect(afterRunInFront(runOf(beneath), runOf(front)).state.kind).toBe(state)
})
