import type { RunState } from '@drover/protocol'
import { createRemedy, fillRemedy, type RemedyKind } from '@drover/protocol/health'
import { expect, it } from 'vitest'
import type { Activity } from '../run/activity.ts'
import type { RunKind } from '../run/purpose.ts'
import { judgeQuorum } from '../quorum/judge-quorum.ts'
import { remedyForLoss } from './loss-remedy.ts'
import { type ClusterWork, tryRemedy } from './try-remedy.ts'

type Flag = 'window' | 'stalled' | 'pending' | 'defrag'

const activityOf = (state: string, flags: readonly Flag[]): Activity => {
  if (state !== 'running' && state !== 'waiting')
    return ['none', 'done', 'cancelled'].includes(state) ? 'idle' : 'stopped'
  if (flags.includes('window')) return 'scheduled'
  return flags.includes('stalled') ? 'stopped' : 'working'
}

/** Takes the states of the servers a, b, c and so on. There is also a lost agent. */
const absenceOf = (states: string) => {
  const servers = states.split(' ').map((state, at) => ({ name: 'abcde'[at], state }))
  const isOffline = (state: string) => state === 'lost' || state === 'away'
  const reports = servers.map(({ name, state }) => ({
    id: name,
    k3s: isOffline(state) ? 'offline' : state,
    incarnation: 1,
    hasMoved: false,
    change: null,
  }))
  const members = servers.map(({ name, state }) => ({
    id: name,
    name,
    role: 'server',
    presence: isOffline(state) ? state : 'connected',
  }))
  return {
    cluster: 'home',
    quorum: judgeQuorum(reports, {
      seenAt: 0,
      incarnation: 1,
      members: reports.map(({ id }) => ({ host: id })),
    }),
    members: [...members, { name: 'agent', role: 'agent', presence: 'lost' }],
    isBox: false,
    hasSnapshot: () => true,
  }
}

const remedyOf = (line: string) => {
  const words = line.split(' ')
  const length = /^(?:replace|volume|backup|etcd|snapshot) /.test(line) ? 2 : 1
  return createRemedy(words.slice(0, length).join(' ') as RemedyKind, ...words.slice(length))
}

const workOf = (run: `${RunState['kind']} ${RunKind}` | 'none', flags: readonly Flag[]): ClusterWork => {
  const [state, kind] = run.split(' ')
  return {
    ...absenceOf('voting voting voting'),
    findSpecObstacle: () => undefined,
    run: run === 'none' ? undefined : { id: 'R', state: { kind: state } as RunState, kind: kind as RunKind },
    activity: activityOf(state ?? '', flags),
    hasPendingChange: () => flags.includes('pending'),
    continuationOf: () => undefined,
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
  ['replace host agent', 'running spec', [], undefined],
  ['replace host agent', 'running spec', ['stalled'], undefined],
  ['replace host agent', 'running delete-cluster', [], AWAIT],
  ['replace host agent', 'waiting spec', ['window', 'stalled'], undefined],
  ['restore', 'waiting spec', [], 'drover cancel R'],
  ['restore', 'asking spec', [], undefined],
  ['reboot', 'running spec', [], AWAIT],
  ['reboot', 'waiting spec', ['window'], undefined],
  ['reboot', 'paused spec', ['pending'], undefined],
  ['reboot', 'paused restore', [], 'drover retry R --wait'],
  ['reboot', 'cancelled restore', [], undefined],
  ['volume restore', 'running reboot', [], AWAIT],
  ['volume restore', 'waiting reboot', ['stalled'], 'drover cancel R'],
  ['backup verify', 'running spec', [], AWAIT],
  ['backup verify', 'waiting spec', ['window'], undefined],
  ['etcd defrag', 'running spec', ['defrag'], AWAIT],
  ['etcd defrag', 'running spec', [], undefined],
  ['snapshot create', 'running spec', ['pending'], undefined],
])('drover %s, with the run %s and %j, comes after: %s', (...[command, run, flags, first]) => {
  expect(tryRemedy(remedyOf(command), workOf(run, flags)).prerequisite).toBe(first)
})

const NO_API = { obstacle: 'bring the API of home back' }
const RESTORE = { remedy: 'drover restore home --latest --without b c' }

it.each([
  ['replace host c', 'voting voting lost', { remedy: 'drover replace host c' }],
  ['replace host c', 'voting voting down', { obstacle: 'wait until c counts as lost' }],
  ['replace host d', 'voting voting voting lost lost', { remedy: 'drover replace host d e' }],
  ['replace host c', 'starting lost lost', RESTORE],
  ['replace host c --with x', 'starting lost lost', { remedy: 'drover replace host b c --with x' }],
  ['replace host c', 'starting away lost', NO_API],
  ['replace host c', 'starting down lost', NO_API],
  ['replace host agent', 'starting lost lost', NO_API],
  ['restore home --latest', 'starting lost lost', RESTORE],
  ['restore home --latest', 'starting down lost', { remedy: 'drover restore home --latest --without c' }],
  ['restore home --latest --without b c', 'starting down lost', NO_API],
  ['restore home --latest', 'lost lost lost', { remedy: 'drover replace host a b c' }],
  ['apply home', 'starting down lost', {}],
  ['apply home', 'down lost lost', { obstacle: 'bring b, c back' }],
  ['rotate ca home', 'voting voting lost', { obstacle: 'bring c back' }],
  ['volume restore home --lost', 'down', NO_API],
])('drover %s, when the servers are %s, gives %j', (command, states, trial) => {
  expect(tryRemedy(remedyOf(command), { ...workOf('none', []), ...absenceOf(states) })).toEqual(trial)
})

it("an apply that the planner would refuse gives way to that error's fix", () => {
  const work = { ...workOf('none', []), findSpecObstacle: () => 'add a host' }
  expect(tryRemedy(remedyOf('apply home'), work)).toEqual({ obstacle: 'add a host' })
})

it.each([
  ['resume R', 'voting voting voting', { remedy: 'drover resume R' }],
  ['apply home', 'voting voting voting', { remedy: 'drover apply home' }],
  ['apply home', 'down lost lost', { obstacle: 'bring b, c back' }],
])('a retry of a run that drover %s continues, when the servers are %s, gives %j', (next, states, trial) => {
  const continuationOf = (id: string) => (id === 'R' ? remedyOf(next) : undefined)
  const work = { ...workOf('none', []), ...absenceOf(states), continuationOf }
  expect(tryRemedy(remedyOf('retry R'), work)).toEqual(trial)
})

it('a remedy that names several hosts in one argument is tried for those hosts', () => {
  const remedy = fillRemedy(remedyOf('replace host {without}'), { without: 'b c' })
  expect(tryRemedy(remedy, { ...workOf('none', []), ...absenceOf('starting lost lost') })).toEqual(RESTORE)
})

it('no command gives up a majority of the servers without a snapshot, and a box needs its successor named', () => {
  expect(remedyForLoss({ ...absenceOf('starting lost lost'), hasSnapshot: () => false })).toBeNull()
  expect(remedyForLoss({ ...absenceOf('lost'), isBox: true })?.remedy.args).toEqual(['a', '--with', 'HOST'])
})
