import { createMessage, type HostId, type RunState, type StepClass, type Wait } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { type Activity, type ActivityInput, activityOf, mayGoAheadDuring, type Work } from './activity.ts'
import type { RunKind } from './purpose.ts'

const ABSENT = 'absent' as HostId
const PRESENT = 'present' as HostId
const NOW = 1_000_000

const run = (kind: RunKind, state: RunState['kind']) => ({
  kind,
  state: { kind: state, said: createMessage('run.limit'), by: '' } as RunState,
})
const waiting = (kind: Wait['kind'], host: HostId, seconds: number): Partial<ActivityInput> => ({
  run: run('spec', 'waiting'),
  waits: () => [{ kind, on: [host], since: NOW - seconds * 1000 }],
})

const step = (kind: string, stepClass: StepClass, more = {}): Partial<ActivityInput> => ({
  steps: () => [{ kind, class: stepClass, isRunning: true, at: NOW - 61_000, ...more }],
})
const inputOf = (input: Partial<ActivityInput>): ActivityInput => ({
  run: undefined,
  specRun: undefined,
  power: 'on',
  isExclusive: () => false,
  waits: () => [],
  steps: () => [],
  isAbsent: (host) => host === ABSENT,
  wasRestarted: () => false,
  isRebootAwaited: () => false,
  hasMemberLostAddress: () => false,
  now: NOW,
  ...input,
})

const LONG_STEP = waiting('order', PRESENT, 61)
const LONG_ABSENCE = waiting('offline', ABSENT, 61)
const RESTARTED = { wasRestarted: () => true }
const EXCLUSIVE = { isExclusive: () => true }

describe("a cluster's activity", () => {
  it.each<[string, Activity, 'goes ahead' | 'waits', Partial<ActivityInput>]>([
    ['it has had no run', 'idle', 'goes ahead', {}],
    ['its run was cancelled', 'idle', 'goes ahead', { run: run('spec', 'cancelled') }],
    [
      'a restart has outlasted its run',
      'idle',
      'waits',
      { run: run('spec', 'cancelled'), ...step('k3s.start', 'membership') },
    ],
    ['its shutdown has failed', 'idle', 'goes ahead', { run: run('shutdown', 'failed') }],
    ['its run waits for the window', 'scheduled', 'goes ahead', waiting('window', PRESENT, 0)],
    ['its run sends steps', 'working', 'waits', { run: run('spec', 'running') }],
    ['its run has just begun to wait for an absent host', 'working', 'waits', waiting('offline', ABSENT, 59)],
    [
      'a step has just ended beside a long wait',
      'working',
      'waits',
      { ...LONG_ABSENCE, ...step('sysctl.set', 'prepare', { isRunning: false, at: NOW - 59_000 }) },
    ],
    ['a restart takes long', 'working', 'waits', { ...LONG_STEP, ...step('k3s.start', 'disrupt') }],
    ['a download hangs', 'waiting', 'goes ahead', { ...LONG_ABSENCE, ...step('binary.install', 'prepare') }],
    ['a drain is refused', 'waiting', 'goes ahead', { ...LONG_STEP, ...step('node.drain', 'disrupt') }],
    [
      'a reboot takes long',
      'waiting',
      'waits',
      { ...waiting('reboot', PRESENT, 61), isRebootAwaited: () => true },
    ],
    ['a server is joining etcd', 'working', 'waits', { ...waiting('etcd-vote', PRESENT, 61), ...RESTARTED }],
    [
      'a joining server is absent',
      'stopped',
      'goes ahead',
      { ...waiting('etcd-vote', ABSENT, 61), ...RESTARTED },
    ],
    [
      'a server that the run left alone has no vote',
      'waiting',
      'goes ahead',
      waiting('etcd-vote', PRESENT, 61),
    ],
    ['its run has long waited for workloads', 'waiting', 'goes ahead', waiting('workloads', PRESENT, 61)],
    [
      'its run waits for workloads, and another host has a new address',
      'stopped',
      'goes ahead',
      { ...waiting('workloads', PRESENT, 61), hasMemberLostAddress: () => true },
    ],
    ['its run has long waited for an absent host', 'stopped', 'goes ahead', LONG_ABSENCE],
    ['a restore has long waited for one', 'waiting', 'waits', { ...LONG_ABSENCE, ...EXCLUSIVE }],
    ['a restore needs attention', 'stopped', 'waits', { run: run('restore', 'asking'), ...EXCLUSIVE }],
    ['its run is paused', 'stopped', 'goes ahead', { run: run('spec', 'paused') }],
    ['its run needs attention', 'stopped', 'goes ahead', { run: run('reboot', 'asking') }],
    [
      'a drain has followed a failed run of the spec',
      'stopped',
      'goes ahead',
      { run: run('drain', 'done'), specRun: run('spec', 'failed') },
    ],
    [
      'its first hosts are off during a shutdown',
      'shutting-down',
      'waits',
      { run: run('shutdown', 'running'), power: 'off' },
    ],
    ['it was shut down during a run', 'off', 'waits', { run: run('spec', 'paused'), power: 'off' }],
    [
      'its first host has booted again',
      'starting',
      'waits',
      { run: run('shutdown', 'done'), power: 'starting' },
    ],
  ])('when %s, it is %s and upkeep %s', (...[, activity, upkeep, input]) => {
    expect(activityOf(inputOf(input))).toBe(activity)
    expect(mayGoAheadDuring('upkeep', inputOf(input))).toBe(upkeep === 'goes ahead')
  })
})

describe('what may go ahead', () => {
  const COLUMNS: readonly Partial<ActivityInput>[] = [
    {},
    waiting('window', PRESENT, 0),
    { run: run('spec', 'running') },
    waiting('workloads', PRESENT, 61),
    LONG_ABSENCE,
    { run: run('spec', 'asking') },
    { run: run('spec', 'failed') },
    { run: run('shutdown', 'running') },
    { power: 'off' },
    { power: 'starting' },
  ]
  const EXPECTED: Readonly<Record<Work, string>> = {
    upkeep: 'yy-yyyy---',
    'side-work': 'yy-yyyy-yy',
    housekeeping: 'yy--yyy-yy',
    'volume-backup': 'yy-yyyy---',
    'needs-rest': 'yy--yyy---',
    'moved-cluster-finding': 'yy--yyy--y',
    'backup-findings': 'yyyyyyy---',
    'network-check': 'yy--------',
    'routine-change': 'y----yy---',
    'needs-no-goal': 'y---------',
    rollout: 'yy---yy---',
    operation: 'yy---yy-yy',
    approval: 'yyyyyyy-yy',
  }

  it.each(Object.entries(EXPECTED))('%s: %s', (work, row) => {
    expect(
      COLUMNS.map((input) => (mayGoAheadDuring(work as Work, inputOf(input)) ? 'y' : '-')).join(''),
    ).toBe(row)
  })
})
