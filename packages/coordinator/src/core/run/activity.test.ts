import { createMessage, type HostId, type RunState, type Wait } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import {
  ACTIVITIES,
  type Activity,
  type ActivityInput,
  activityOf,
  mayGoAheadDuring,
  type Work,
} from './activity.ts'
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

describe("a cluster's activity", () => {
  it.each<[string, Activity, Partial<ActivityInput>]>([
    ['it has had no run', 'idle', {}],
    ['its run was cancelled', 'idle', { run: run('spec', 'cancelled') }],
    ['its shutdown has failed', 'idle', { run: run('shutdown', 'failed') }],
    ['its run waits for the window', 'scheduled', waiting('window', PRESENT, 0)],
    ['its run sends steps', 'working', { run: run('spec', 'running') }],
    ['its run has just begun to wait for an absent host', 'working', waiting('offline', ABSENT, 59)],
    [
      'a step runs beside a long wait',
      'working',
      { ...waiting('offline', ABSENT, 61), hasRunningStep: () => true },
    ],
    ['its run has long waited for a host that is there', 'waiting', waiting('workloads', PRESENT, 61)],
    [
      'its run waits for workloads, and another host has a new address',
      'stalled',
      { ...waiting('workloads', PRESENT, 61), hasMemberLostAddress: () => true },
    ],
    [
      'its run waits for something else, and another host has a new address',
      'waiting',
      { ...waiting('offline', PRESENT, 61), hasMemberLostAddress: () => true },
    ],
    [
      'its run waits for volumes, and another host has a new address',
      'stalled',
      { ...waiting('volumes', PRESENT, 61), hasMemberLostAddress: () => true },
    ],
    ['its run has long waited for an absent host', 'stalled', waiting('offline', ABSENT, 61)],
    [
      'a restore has long waited for one',
      'waiting',
      { ...waiting('offline', ABSENT, 61), run: run('restore', 'waiting') },
    ],
    ['its run is paused', 'stopped', { run: run('spec', 'paused') }],
    ['its run needs attention', 'stopped', { run: run('reboot', 'asking') }],
    [
      'a drain has followed a failed run of the spec',
      'failed',
      { run: run('drain', 'done'), specRun: run('spec', 'failed') },
    ],
    [
      'its first hosts are off during a shutdown',
      'shutting-down',
      { run: run('shutdown', 'running'), power: 'off' },
    ],
    ['it was shut down during a run', 'off', { run: run('spec', 'paused'), power: 'off' }],
    ['its first host has booted again', 'starting', { run: run('shutdown', 'done'), power: 'starting' }],
  ])('when %s, it is %s', (_, expected, input) => {
    const activity = activityOf({
      run: undefined,
      specRun: undefined,
      power: 'on',
      waits: () => [],
      hasRunningStep: () => false,
      isAbsent: (host) => host === ABSENT,
      hasMemberLostAddress: () => false,
      now: NOW,
      ...input,
    })
    expect(activity).toBe(expected)
  })
})

describe('what may go ahead', () => {
  // The columns are idle, scheduled, working, waiting, stalled, stopped, failed, shutting-down, off and starting.
  const EXPECTED: Readonly<Record<Work, string>> = {
    'snapshot-upload': 'yy-yyyy-yy',
    defragmentation: 'yy-yyyy-yy',
    'host-copy': 'yy-yyyy-yy',
    'volume-backup': 'yy--yyy---',
    drill: 'yy--yyy---',
    'backup-expiry': 'yy--yyy-yy',
    'input-deletion': 'y---------',
    findings: 'yy--yyy---',
    'moved-cluster-finding': 'yy--yyy--y',
    'backup-findings': 'yyyyyyy---',
    'network-check': 'yy--------',
    'address-move': 'yy--y-----',
    repair: 'yy----y---',
    'routine-change': 'y---------',
    rollout: 'yy---yy---',
    operation: 'yy---yy-yy',
    approval: 'yyyyyyy-yy',
    'coordinator-restart': 'yy--yyy-yy',
  }

  it.each(Object.entries(EXPECTED))('%s: %s', (work, row) => {
    expect(
      ACTIVITIES.map((activity) => (mayGoAheadDuring(work as Work, activity) ? 'y' : '-')).join(''),
    ).toBe(row)
  })
})
