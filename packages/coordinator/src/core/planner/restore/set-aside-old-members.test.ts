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
import { convergedPlannerInput, withFacts, withHostsOffline } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedActions, plannedWaits } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { describe, expect, it } from 'vitest'
import { makeAction } from '../actions/action.ts'
import { checkInvariants } from '../invariants/check-invariants.ts'
import { planRound } from '../plan-round.ts'

const NAMES = ['one', 'two', 'three']
const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const THREE = hostIdOf('three')
const hosts = NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` }))
const before = convergedPlannerInput(
  buildPlannerInput({ hosts, spec: buildSpec({ servers: { names: NAMES } }) }).input,
)
const request = (without: readonly HostId[] = []): Request =>
  buildRequest('restore', { without: [...without] })
const requested: PlannerInput = {
  ...before,
  resolved: { ...before.resolved, incarnation: 2 },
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

  it('once the first server is restored, all others move their old data aside before k3s starts', () => {
    const input = withFacts(requested, { [ONE]: restored })
    expect([plannedActions(input), findings(input)]).toEqual([
      ['k3s.set-aside two for one', 'k3s.set-aside three for one'],
      [],
    ])
  })

  it('the restored first server starts once no pre-restore member is left, then the others rejoin', () => {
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

  it("a restore doesn't wait for one offline server, which can't form a quorum alone", () => {
    const gone = withHostsOffline(requested, TWO)
    expect([plannedActions(gone), planRound(gone).findings.map(({ said: message }) => message.code)]).toEqual(
      [['k3s.restore one'], ['finding.restore-late', 'finding.restore-restarts', 'finding.restore-holds']],
    )
    expect(
      plannedActions(
        withHostsOffline(withFacts(requested, { [ONE]: restored, [THREE]: alreadySetAside }, 'down'), TWO),
      ),
    ).toEqual(['k3s.start one'])
    expect(
      plannedActions(
        withHostsOffline(
          withFacts(requested, { [ONE]: restoredAndRunning, [THREE]: alreadySetAside }, 'up'),
          TWO,
        ),
      ).slice(0, 2),
    ).toEqual(['k3s.start three', 'etcd.promote one for three'])
  })

  it('a server that returns after a restore has its old data moved aside before it is configured', () => {
    const input = withFacts(requested, {
      [ONE]: restoredAndRunning,
      [TWO]: { listed: 'none' },
      [THREE]: { ...restoredAndRunning, claim },
    })
    expect(plannedActions(input).filter((line) => line.endsWith('two'))).toEqual(['k3s.set-aside two'])
    expect(planRound(input).actions.find(({ kind }) => kind === 'k3s.set-aside')?.change).toBe(TWO)
    expect(plannedActions({ ...input, requests: [] }).filter((line) => line.endsWith('two'))).toEqual([
      'k3s.set-aside two',
    ])
  })

  it('a restore waits if the offline servers could form a quorum of the old cluster', () => {
    const gone = withHostsOffline(requested, TWO, THREE)
    expect([plannedActions(gone), plannedWaits(gone), findings(gone)]).toEqual([
      [],
      ['absent two', 'absent three'],
      ['asks finding.restore-absent'],
    ])
    expect(planRound(gone).waits.map(({ reason }) => formatMessage(reason))[0]).toBe(
      "2 of the 3 old etcd members can't be reached, and a quorum of 2 could keep the old cluster running: two has to be stopped first",
    )
    const half = withHostsOffline(withFacts(requested, { [ONE]: restored }, 'down'), TWO, THREE)
    expect([
      plannedActions(half).filter((line) => line.startsWith('k3s')),
      plannedWaits(half).slice(0, 2),
    ]).toEqual([[], ['absent two', 'absent three']])
  })

  it('a restore proceeds without the servers that the operator declared permanently lost', () => {
    const lost = (input: PlannerInput): PlannerInput =>
      withHostsOffline({ ...input, requests: [request([TWO, THREE])] }, TWO, THREE)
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

  it('a restore abandoned early keeps all data, and reconfigures the first server last', () => {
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

  it("the invariants allow moving aside a server's pre-restore etcd data", () =>
    expect(violationsOf(input, setAside(TWO))).toEqual([]))

  it.each<[string, PlannerInput, HostId]>([
    ["the first server's data", input, ONE],
    ['data of this incarnation', withFacts(input, { [TWO]: alreadySetAside }), TWO],
    ['any data before the first server has restored the snapshot', requested, TWO],
  ])('the invariants reject moving aside %s', (_what, of, host) =>
    expect(violationsOf(of, setAside(host))).toEqual(['finding.wrong-aside']),
  )

  it('rejects starting the restored server while a pre-restore member is still running', () => {
    expect(violationsOf(input, start)).toEqual(['finding.two-clusters'])
    expect(
      violationsOf(withFacts(input, { [TWO]: alreadySetAside, [THREE]: alreadySetAside }), start),
    ).toEqual([])
  })

  it('rejects configuring a server for the restored cluster while it has pre-restore data', () => {
    const write = makeAction(
      ['k3s.config', TWO],
      { role: 'server', claim, config: { 'node-name': 'two' } },
      why,
    )
    expect(violationsOf(input, write)).toEqual(['finding.wrong-claim'])
    expect(violationsOf(requested, write)).toEqual([])
  })
})
