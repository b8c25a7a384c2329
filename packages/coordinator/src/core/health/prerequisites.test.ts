import type { RunState } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { Activity } from '../run/activity.ts'
import type { RunKind } from '../run/purpose.ts'
import { type ClusterWork, findPrerequisite } from './prerequisites.ts'

type Flag = 'window' | 'stalled' | 'pending' | 'defrag'

const activityOf = (state: string, flags: readonly Flag[]): Activity => {
  if (state !== 'running' && state !== 'waiting')
    return ['none', 'done', 'cancelled'].includes(state) ? 'idle' : 'stopped'
  if (flags.includes('window')) return 'scheduled'
  return flags.includes('stalled') ? 'stalled' : 'working'
}

const workOf = (run: `${RunState['kind']} ${RunKind}` | 'none', flags: readonly Flag[]): ClusterWork => {
  const [state, kind] = run.split(' ')
  return {
    cluster: 'home',
    run: run === 'none' ? undefined : { id: 'R', state: { kind: state } as RunState, kind: kind as RunKind },
    activity: activityOf(state ?? '', flags),
    hasPendingChange: () => flags.includes('pending'),
    isDefragHeld: () => flags.includes('defrag'),
  }
}

const AWAIT = 'drover resume R --wait'
const APPLY = 'drover apply home --wait'

it.each<[string, Parameters<typeof workOf>[0], readonly Flag[], string | undefined]>([
  ['rotate ca', 'none', [], undefined],
  ['rotate ca', 'failed spec', ['pending'], APPLY],
  ['rotate ca', 'done drain', ['pending'], APPLY],
  ['rotate ca', 'running drain', [], AWAIT],
  ['rotate ca', 'running drain', ['pending'], `${AWAIT} && ${APPLY}`],
  ['rotate ca', 'waiting spec', ['pending', 'window'], AWAIT],
  ['replace host', 'running spec', [], undefined],
  ['replace host', 'running spec', ['stalled'], undefined],
  ['replace host', 'running delete-cluster', [], AWAIT],
  ['replace host', 'waiting spec', ['window', 'stalled'], undefined],
  ['restore', 'waiting spec', [], 'drover cancel R'],
  ['restore', 'asking spec', [], undefined],
  ['reboot', 'running spec', [], AWAIT],
  ['reboot', 'waiting spec', ['window'], undefined],
  ['reboot', 'paused spec', ['pending'], undefined],
  ['uncordon', 'paused restore', [], 'drover retry R --wait'],
  ['upgrade os', 'cancelled restore', [], undefined],
  ['volume restore', 'running reboot', [], AWAIT],
  ['backup verify', 'running spec', [], AWAIT],
  ['backup verify', 'waiting spec', ['window'], undefined],
  ['etcd defrag', 'running spec', ['defrag'], AWAIT],
  ['etcd defrag', 'running spec', [], undefined],
  ['snapshot create', 'running spec', ['pending'], undefined],
])('drover %s, with the run %s and %j, comes after: %s', (...[command, run, flags, first]) => {
  expect(findPrerequisite(`run drover ${command} home`, workOf(run, flags))?.prerequisite).toBe(first)
})
