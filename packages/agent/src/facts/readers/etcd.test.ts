import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { DROVER_LAYOUT, HOST_FACTS } from '@drover/protocol'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt } from '@drover/test/contracts/step/step-case.ts'
import { updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { expect, it } from 'vitest'
import { readEtcdMemberFact } from './etcd.ts'
import { updateEtcdRecord } from './etcd-record.ts'

const fresh = createPreparedHostFactory()
const OWN = '11757004636526054976'
const ONE = { id: OWN, name: 'one-56d8ffb8', peer: 'https://10.0.0.11:2380', learner: false }

const setLearner = (root: string): void =>
  updateHostState(root, ({ etcd }) => {
    if (etcd !== null) etcd.members = etcd.members.map((one) => ({ ...one, learner: one.id === OWN }))
  })

it('reports an etcd voter with its member list', async () => {
  const root = await fresh('etcd.promote')
  const fact = await readEtcdMemberFact(fakeHostAt(root))
  expect(fact).toEqual({
    id: OWN,
    member: 'voter',
    healthy: true,
    leader: OWN,
    raftIndex: 7,
    members: [ONE],
    space: { usedMb: 0, diskMb: 0, full: false },
  })
  expect(HOST_FACTS.etcd.view(fact)).toBe('voter')
})

it('reports an etcd learner without a member list', async () => {
  const root = await fresh('etcd.promote')
  setLearner(root)
  const fact = await readEtcdMemberFact(fakeHostAt(root))
  expect(fact).toMatchObject({ id: OWN, member: 'learner', members: null })
  expect(HOST_FACTS.etcd.view(fact)).toBe('learner')
})

it.each([
  [
    'its health endpoint returns false',
    ':2381/',
    { status: 503, body: '{"health":"false","reason":"RAFT NO LEADER"}' },
  ],
  ['health is not answered in time', ':2381/', null],
  [
    'there is no leader',
    '/status',
    {
      status: 200,
      body: `{"header":{"member_id":"${OWN}"},"raftIndex":"7","errors":["etcdserver: no leader"]}`,
    },
  ],
] as const)('reports an etcd member as unhealthy when %s', async (_name, url, answer) => {
  const root = await fresh('etcd.promote')
  const fact = await readEtcdMemberFact(
    fakeHostAt(root, (requests) => (requests.url.includes(url) ? answer : undefined)),
  )
  expect(HOST_FACTS.etcd.view(fact)).toBe('unhealthy')
})

it('reports an etcd member as full when NOSPACE is its only alarm, and names the members of a CORRUPT alarm', async () => {
  const root = await fresh('etcd.promote')
  const full = (errors: readonly string[]): string =>
    JSON.stringify({ header: { member_id: OWN }, leader: OWN, dbSizeInUse: '1610612736', errors })
  const seen = async (errors: readonly string[]): Promise<unknown> => {
    const answers = {
      '/health': { status: 503, body: '{"health":"false"}' },
      '/status': { status: 200, body: full(errors) },
    }
    const fact = await readEtcdMemberFact(
      fakeHostAt(root, ({ url }) => Object.entries(answers).find(([end]) => url.endsWith(end))?.[1]),
    )
    return [fact?.space?.usedMb, HOST_FACTS.etcd.view(fact), fact?.corrupt]
  }
  expect(await seen([`memberID:${OWN} alarm:NOSPACE `])).toEqual([1536, 'full', undefined])
  expect(await seen([`memberID:${OWN} alarm:CORRUPT `])).toEqual([1536, 'unhealthy', [OWN]])
  expect(await seen(['alarm:CORRUPT '])).toEqual([1536, 'unhealthy', []])
})

it("no etcd member is reported when etcd doesn't respond or sends its IDs as JSON numbers", async () => {
  const root = await fresh('etcd.promote')
  expect(await readEtcdMemberFact(fakeHostAt(root, () => null))).toBeNull()
  const rounded = { status: 200, body: `{"header":{"member_id":${OWN}},"leader":"${OWN}","raftIndex":"7"}` }
  const rounding = fakeHostAt(root, ({ url }) => (url.endsWith('/status') ? rounded : undefined))
  expect(await readEtcdMemberFact(rounding)).toBeNull()
})

it('makes no etcd requests on a host without a member', async () => {
  const root = await fresh('kubeconfig.read')
  mkdirSync(`${root}/var/lib/rancher/k3s/server/db`, { recursive: true })
  const requests: string[] = []
  expect(await readEtcdMemberFact(fakeHostAt(root, ({ url }) => (requests.push(url), null)))).toBeNull()
  expect(requests).toEqual([])
})

it("remembers etcd's last member list while that is down, until the host has another incarnation", async () => {
  const root = await fresh('etcd.promote')
  const host = withHostOverrides(fakeHostAt(root), { etcd: { members: async () => [ONE] } })
  const down = withHostOverrides(host, { etcd: { members: async () => null } })
  expect(await updateEtcdRecord(down)).toBeUndefined()
  const record = await updateEtcdRecord(host)
  expect(record).toEqual({ incarnation: 1, index: 7, id: OWN, members: [ONE] })
  expect(await updateEtcdRecord(down)).toEqual(record)

  const claim = `${root}${DROVER_LAYOUT.claim}`
  writeFileSync(claim, readFileSync(claim, 'utf8').replace('"incarnation":1', '"incarnation":2'))
  expect(await updateEtcdRecord(down)).toBeUndefined()
})

it("records no member list that has changed while etcd's index was read", async () => {
  const lists = [[ONE], []]
  const host = withHostOverrides(fakeHostAt(await fresh('etcd.promote')), {
    etcd: { members: async () => lists.shift() ?? null },
  })
  expect(await updateEtcdRecord(host)).toBeUndefined()
})
