import {
  type Action,
  type HostFacts,
  type HostId,
  type PlanInput,
  render,
  type Request,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { settledInput, withFacts, withOffline } from '@drover/test/kit/builders/member.ts'
import { buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { does, waits } from '@drover/test/kit/builders/plan-lines.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { describe, expect, it } from 'vitest'
import { makeAction } from '../actions/action.ts'
import { checkPlan } from '../invariants/check-plan.ts'
import { planCluster } from '../plan-cluster.ts'

const NAMES = ['one', 'two', 'three']
const [ONE, TWO, THREE] = [hostIdOf('one'), hostIdOf('two'), hostIdOf('three')]
const hosts = NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` }))
const before = settledInput(buildInput({ hosts, spec: buildSpec({ servers: { names: NAMES } }) }).input)
const request = (without: readonly HostId[] = []): Request =>
  buildRequest('restore', { without: [...without] })
const asked: PlanInput = { ...before, settled: { ...before.settled, incarnation: 2 }, requests: [request()] }
const { cluster } = before.spec
const claim = { cluster, incarnation: 2, seed: ONE } as HostFacts['claim'] & object
const restored: Partial<HostFacts> = {
  claim,
  k3s: { role: 'server', state: 'stopped', wasActive: true, current: true, incarnation: 2 },
  etcd: 'none',
}
const aside: Partial<HostFacts> = {
  claim,
  k3s: { role: 'server', state: 'stopped', wasActive: false, current: true, incarnation: 2 },
  etcd: 'none',
  listed: 'none',
}
const goingOn: Partial<HostFacts> = {
  ...restored,
  k3s: { role: 'server', state: 'active', wasActive: true, current: true, incarnation: 2 },
  etcd: 'voter',
}

const findings = (input: PlanInput): readonly string[] =>
  planCluster(input)
    .findings.filter(({ level }) => level !== 'note')
    .map(({ level, said }) => `${level} ${said.code}`)

describe('a restore on etcd', () => {
  it('restores the snapshot on the first server while the others keep running', () =>
    expect([does(asked), findings(asked)]).toEqual([['k3s.restore one'], []]))

  it('then sets aside the data of all other servers as one change, and starts nothing yet', () => {
    const input = withFacts(asked, { [ONE]: restored })
    expect([does(input), findings(input)]).toEqual([
      ['k3s.set-aside two for one', 'k3s.set-aside three for one'],
      [],
    ])
  })

  it('starts the first server once no old member is left, then rejoins the others', () => {
    expect(does(withFacts(asked, { [ONE]: restored, [TWO]: aside }))).toEqual(['k3s.set-aside three for one'])
    expect(does(withFacts(asked, { [ONE]: restored, [TWO]: aside, [THREE]: aside }, 'down'))).toEqual([
      'k3s.start one',
    ])
    const up = withFacts(asked, { [ONE]: goingOn, [TWO]: aside, [THREE]: aside }, 'up')
    expect(does(up).slice(0, 2)).toEqual(['k3s.start two', 'etcd.promote one for two'])
  })

  it("doesn't wait for one offline server, which can't form a quorum alone", () => {
    const gone = withOffline(asked, TWO)
    expect([does(gone), planCluster(gone).findings.map(({ said }) => said.code)]).toEqual([
      ['k3s.restore one'],
      ['finding.restore-late'],
    ])
    expect(does(withOffline(withFacts(asked, { [ONE]: restored, [THREE]: aside }, 'down'), TWO))).toEqual([
      'k3s.start one',
    ])
    expect(
      does(withOffline(withFacts(asked, { [ONE]: goingOn, [THREE]: aside }, 'up'), TWO)).slice(0, 2),
    ).toEqual(['k3s.start three', 'etcd.promote one for three'])
  })

  it('sets aside the data of a server that returns late before writing its config', () => {
    const input = withFacts(asked, { [ONE]: goingOn, [THREE]: { ...goingOn, claim } })
    expect(does(input).filter((line) => line.endsWith('two'))).toEqual(['k3s.set-aside two'])
    expect(planCluster(input).actions.find(({ kind }) => kind === 'k3s.set-aside')?.change).toBe(TWO)
    expect(does({ ...input, requests: [] }).filter((line) => line.endsWith('two'))).toEqual([
      'k3s.set-aside two',
    ])
  })

  it('waits before restoring or starting if the offline servers could form a quorum, and shows the counts', () => {
    const gone = withOffline(asked, TWO, THREE)
    expect([does(gone), waits(gone), findings(gone)]).toEqual([
      [],
      ['absent two', 'absent three'],
      ['asks finding.restore-absent'],
    ])
    expect(planCluster(gone).waits.map(({ reason }) => render(reason))[0]).toBe(
      "2 of the 3 old etcd members can't be reached, and a quorum of 2 could keep the old cluster running: two has to be stopped first",
    )
    const half = withOffline(withFacts(asked, { [ONE]: restored }, 'down'), TWO, THREE)
    expect([does(half).filter((line) => line.startsWith('k3s')), waits(half).slice(0, 2)]).toEqual([
      [],
      ['absent two', 'absent three'],
    ])
  })

  it('proceeds without the servers that the operator declared permanently lost', () => {
    const lost = (input: PlanInput): PlanInput =>
      withOffline({ ...input, requests: [request([TWO, THREE])] }, TWO, THREE)
    expect([does(lost(asked)), findings(lost(asked))]).toEqual([
      ['k3s.restore one'],
      ['asks finding.restore-without'],
    ])
    expect(does(lost(withFacts(asked, { [ONE]: restored }, 'down')))).toEqual(['k3s.start one'])
    expect(
      waits(lost(withFacts(asked, { [ONE]: goingOn }, 'up'))).filter((wait) => wait.startsWith('offline')),
    ).toEqual([])
  })

  it("keeps all data when a restore is abandoned early, and updates the first server's claim last", () => {
    const given = { ...asked, requests: [] }
    expect(does(given).filter((line) => !line.startsWith('schedule'))).toEqual([
      'k3s.config two',
      'k3s.config three',
    ])
    const next = withFacts(given, { [TWO]: { ...goingOn, claim }, [THREE]: { ...goingOn, claim } })
    expect(does(next).filter((line) => !line.startsWith('schedule'))).toEqual(['k3s.config one'])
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
  const found = (input: PlanInput, action: Action): readonly string[] =>
    checkPlan(input, [action]).map(({ said }) => said.code)
  const input = withFacts(asked, { [ONE]: restored })

  it('accepts setting aside data of an earlier incarnation', () => expect(found(input, setAside(TWO))).toEqual([]))

  it.each<[string, PlanInput, HostId]>([
    ['the data of the seed', input, ONE],
    ['data of this incarnation', withFacts(input, { [TWO]: aside }), TWO],
    ['anything before the seed has a snapshot in its place', asked, TWO],
  ])('rejects setting aside %s', (_what, of, host) =>
    expect(found(of, setAside(host))).toEqual(['finding.wrong-aside']),
  )

  it('rejects a start while a member of the previous incarnation is still running', () => {
    expect(found(input, start)).toEqual(['finding.two-clusters'])
    expect(found(withFacts(input, { [TWO]: aside, [THREE]: aside }), start)).toEqual([])
  })

  it('rejects claiming the new incarnation with data of the previous one', () => {
    const write = makeAction(
      ['k3s.config', TWO],
      { role: 'server', claim, config: { 'node-name': 'two' } },
      why,
    )
    expect(found(input, write)).toEqual(['finding.wrong-claim'])
    expect(found(asked, write)).toEqual([])
  })
})
