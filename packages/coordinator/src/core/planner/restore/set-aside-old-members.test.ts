import {
  type Action,
  type HostFacts,
  type HostId,
  type PlannerInput,
  formatMessage,
  type Request,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedInput, withFacts, withOffline } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedActions, plannedWaits } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { describe, expect, it } from 'vitest'
import { makeAction } from '../actions/action.ts'
import { checkInvariants } from '../invariants/check-invariants.ts'
import { planRound } from '../plan-round.ts'

const NAMES = ['one', 'two', 'three']
const [ONE, TWO, THREE] = [hostIdOf('one'), hostIdOf('two'), hostIdOf('three')]
const hosts = NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` }))
const before = convergedInput(
  buildPlannerInput({ hosts, spec: buildSpec({ servers: { names: NAMES } }) }).input,
)
const request = (without: readonly HostId[] = []): Request =>
  buildRequest('restore', { without: [...without] })
const requested: PlannerInput = {
  ...before,
  settled: { ...before.settled, incarnation: 2 },
  requests: [request()],
}
const { cluster } = before.spec
const claim = { cluster, incarnation: 2, seed: ONE } as HostFacts['claim'] & object
const restored: Partial<HostFacts> = {
  claim,
  k3s: { role: 'server', state: 'stopped', wasActive: true, current: true, incarnation: 2 },
  etcd: 'none',
}
const alreadySetAside: Partial<HostFacts> = {
  claim,
  k3s: { role: 'server', state: 'stopped', wasActive: false, current: true, incarnation: 2 },
  etcd: 'none',
  listed: 'none',
}
const restoredAndRunning: Partial<HostFacts> = {
  ...restored,
  k3s: { role: 'server', state: 'active', wasActive: true, current: true, incarnation: 2 },
  etcd: 'voter',
}

const findings = (input: PlannerInput): readonly string[] =>
  planRound(input)
    .findings.filter(({ level }) => level !== 'note')
    .map(({ level, said: message }) => `${level} ${message.code}`)

describe('a restore on etcd', () => {
  it('restores the snapshot on the first server while the others keep running', () =>
    expect([plannedActions(requested), findings(requested)]).toEqual([['k3s.restore one'], []]))

  it('then sets aside the data of all other servers as one change, and starts nothing yet', () => {
    const input = withFacts(requested, { [ONE]: restored })
    expect([plannedActions(input), findings(input)]).toEqual([
      ['k3s.set-aside two for one', 'k3s.set-aside three for one'],
      [],
    ])
  })

  it('starts the first server once no old member is left, then rejoins the others', () => {
    expect(plannedActions(withFacts(requested, { [ONE]: restored, [TWO]: alreadySetAside }))).toEqual([
      'k3s.set-aside three for one',
    ])
    expect(
      plannedActions(
        withFacts(requested, { [ONE]: restored, [TWO]: alreadySetAside, [THREE]: alreadySetAside }, 'down'),
      ),
    ).toEqual(['k3s.start one'])
    const up = withFacts(
      requested,
      { [ONE]: restoredAndRunning, [TWO]: alreadySetAside, [THREE]: alreadySetAside },
      'up',
    )
    expect(plannedActions(up).slice(0, 2)).toEqual(['k3s.start two', 'etcd.promote one for two'])
  })

  it("doesn't wait for one offline server, which can't form a quorum alone", () => {
    const gone = withOffline(requested, TWO)
    expect([plannedActions(gone), planRound(gone).findings.map(({ said: message }) => message.code)]).toEqual(
      [['k3s.restore one'], ['finding.restore-late']],
    )
    expect(
      plannedActions(
        withOffline(withFacts(requested, { [ONE]: restored, [THREE]: alreadySetAside }, 'down'), TWO),
      ),
    ).toEqual(['k3s.start one'])
    expect(
      plannedActions(
        withOffline(withFacts(requested, { [ONE]: restoredAndRunning, [THREE]: alreadySetAside }, 'up'), TWO),
      ).slice(0, 2),
    ).toEqual(['k3s.start three', 'etcd.promote one for three'])
  })

  it('sets aside the data of a server that returns late before writing its config', () => {
    const input = withFacts(requested, {
      [ONE]: restoredAndRunning,
      [THREE]: { ...restoredAndRunning, claim },
    })
    expect(plannedActions(input).filter((line) => line.endsWith('two'))).toEqual(['k3s.set-aside two'])
    expect(planRound(input).actions.find(({ kind }) => kind === 'k3s.set-aside')?.change).toBe(TWO)
    expect(plannedActions({ ...input, requests: [] }).filter((line) => line.endsWith('two'))).toEqual([
      'k3s.set-aside two',
    ])
  })

  it('waits before restoring or starting if the offline servers could form a quorum, and shows the counts', () => {
    const gone = withOffline(requested, TWO, THREE)
    expect([plannedActions(gone), plannedWaits(gone), findings(gone)]).toEqual([
      [],
      ['absent two', 'absent three'],
      ['asks finding.restore-absent'],
    ])
    expect(planRound(gone).waits.map(({ reason }) => formatMessage(reason))[0]).toBe(
      "2 of the 3 old etcd members can't be reached, and a quorum of 2 could keep the old cluster running: two has to be stopped first",
    )
    const half = withOffline(withFacts(requested, { [ONE]: restored }, 'down'), TWO, THREE)
    expect([
      plannedActions(half).filter((line) => line.startsWith('k3s')),
      plannedWaits(half).slice(0, 2),
    ]).toEqual([[], ['absent two', 'absent three']])
  })

  it('proceeds without the servers that the operator declared permanently lost', () => {
    const lost = (input: PlannerInput): PlannerInput =>
      withOffline({ ...input, requests: [request([TWO, THREE])] }, TWO, THREE)
    expect([plannedActions(lost(requested)), findings(lost(requested))]).toEqual([
      ['k3s.restore one'],
      ['asks finding.restore-without'],
    ])
    expect(plannedActions(lost(withFacts(requested, { [ONE]: restored }, 'down')))).toEqual(['k3s.start one'])
    expect(
      plannedWaits(lost(withFacts(requested, { [ONE]: restoredAndRunning }, 'up'))).filter((wait) =>
        wait.startsWith('offline'),
      ),
    ).toEqual([])
  })

  it("keeps all data when a restore is abandoned early, and updates the first server's claim last", () => {
    const abandoned = { ...requested, requests: [] }
    expect(plannedActions(abandoned).filter((line) => !line.startsWith('schedule'))).toEqual([
      'k3s.config two',
      'k3s.config three',
    ])
    const next = withFacts(abandoned, {
      [TWO]: { ...restoredAndRunning, claim },
      [THREE]: { ...restoredAndRunning, claim },
    })
    expect(plannedActions(next).filter((line) => !line.startsWith('schedule'))).toEqual(['k3s.config one'])
  })
})

describe('restore invariants', () => {
  const why = { code: 'wait.node.ends', args: {} } as const
  const setAside = (host: HostId) =>
    makeAction(['k3s.set-aside', host], { cluster, incarnation: 2, seed: ONE }, why)
  const start = makeAction(
    ['k3s.start', ONE],
    { role: 'server', cluster, incarnation: 2, initialises: true, datastore: 'etcd' },
    why,
  )
  const violationsOf = (input: PlannerInput, action: Action): readonly string[] =>
    checkInvariants(input, [action]).map(({ said: message }) => message.code)
  const input = withFacts(requested, { [ONE]: restored })

  it('accepts setting aside data of an earlier incarnation', () =>
    expect(violationsOf(input, setAside(TWO))).toEqual([]))

  it.each<[string, PlannerInput, HostId]>([
    ["the first server's data", input, ONE],
    ['data of this incarnation', withFacts(input, { [TWO]: alreadySetAside }), TWO],
    ['any data before the first server has restored the snapshot', requested, TWO],
  ])('rejects setting aside %s', (_what, of, host) =>
    expect(violationsOf(of, setAside(host))).toEqual(['finding.wrong-aside']),
  )

  it('rejects a start while a member of the previous incarnation is still running', () => {
    expect(violationsOf(input, start)).toEqual(['finding.two-clusters'])
    expect(
      violationsOf(withFacts(input, { [TWO]: alreadySetAside, [THREE]: alreadySetAside }), start),
    ).toEqual([])
  })

  it('rejects claiming the new incarnation with data of the previous one', () => {
    const write = makeAction(
      ['k3s.config', TWO],
      { role: 'server', claim, config: { 'node-name': 'two' } },
      why,
    )
    expect(violationsOf(input, write)).toEqual(['finding.wrong-claim'])
    expect(violationsOf(requested, write)).toEqual([])
  })
})
