import { truncateSync, writeFileSync } from 'node:fs'
import { K3S_LAYOUT } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, JOINING_ETCD_MEMBER, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { setSimEtcdSpace } from '@drover/test/kit/fake-host/sim-etcd-space.ts'
import { expect, it } from 'vitest'
import type { HostWriter } from '../../host/host.ts'
import { ETCD_DATABASE, readFullEtcd } from '../../host/read/datastore.ts'
import { checkEtcdSpaceForRestart } from '../preconditions/etcd.ts'

const fresh = createPreparedHostFactory()

type Changes = { readonly files?: Partial<HostWriter['files']>; readonly etcd?: Partial<HostWriter['etcd']> }

const run = (root: string, { files, etcd }: Changes, full = false) => {
  const host = fakeHostAt(root)
  const order = orderForCase('etcd.defrag')
  return executeStepOnFakeHost({
    root,
    order: { ...order, params: { ...order.params, full } } as typeof order,
    host: { ...host, files: { ...host.files, ...files }, etcd: { ...host.etcd, ...etcd } },
  })
}

it('a member is refused if its disk has no room for a copy of the data in use', async () => {
  const end = await run(await fresh('etcd.defrag'), { files: { freeBytes: async () => 119 * 2 ** 20 } })
  expect(JSON.stringify(end)).toMatch(/etcd.disk-space.*has 119 MB free and needs 120 MB/)
})

it('a member is refused while another one is down, unless etcd is full', async () => {
  const runBesideDownMember = async (full: boolean) => {
    const root = await fresh('etcd.defrag')
    updateHostState(root, ({ etcd }) => void etcd?.members.push({ ...JOINING_ETCD_MEMBER, learner: false }))
    return run(root, { etcd: { canReachPeer: async () => false } }, full)
  }
  expect(JSON.stringify(await runBesideDownMember(false))).toMatch(/etcd.member-down.*can't reach two-/)
  expect(await runBesideDownMember(true)).toMatchObject({ type: 'DONE' })
})

it('requests that a restarting k3s cuts off are repeated', async () => {
  const root = await fresh('etcd.defrag')
  const actions: string[] = []
  const maintain: HostWriter['etcd']['maintain'] = async (request) =>
    actions.push(request.action) % 2 === 1 ? null : fakeHostAt(root).etcd.maintain(request)
  expect(await run(root, { etcd: { maintain } }, true)).toMatchObject({
    result: { sizeBeforeMb: 900, sizeMb: 20 },
  })
  expect(actions).toEqual(['compact', 'compact', 'defragment', 'defragment'])
})

it("a full member is reported while etcd doesn't respond, and may restart beside other full ones only for a larger quota", async () => {
  const root = await fresh('etcd.defrag')
  const host = fakeHostAt(root)
  const down = fakeHostAt(root, () => null)
  writeFileSync(`${root}${K3S_LAYOUT.data}/server/db/etcd/config`, 'quota-backend-bytes: 8388608\n')
  expect(await readFullEtcd(down)).toBeNull()
  truncateSync(`${root}${ETCD_DATABASE}`, 9 * 2 ** 20)
  setSimEtcdSpace(root, { size: 5, used: 5, quota: 8 })
  expect([await readFullEtcd(down), await readFullEtcd(host)]).toEqual([{ sizeMb: 9, quotaMb: 8 }, null])
  setSimEtcdSpace(root, { size: 8, used: 8, quota: 8, alarms: ['1', '2'] })
  const isRefusedWith = async (bytes: number): Promise<boolean> => {
    writeFileSync(`${root}${K3S_LAYOUT.dropIn}`, `etcd-arg:\n  - "quota-backend-bytes=${String(bytes)}"\n`)
    return (await checkEtcdSpaceForRestart(host)) !== null
  }
  expect([await isRefusedWith(2 ** 23), await isRefusedWith(2 ** 24)]).toEqual([true, false])
})
