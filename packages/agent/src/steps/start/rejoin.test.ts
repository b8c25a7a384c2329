import { existsSync, writeFileSync } from 'node:fs'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { OTHER_VOTERS, REJOIN_CASE, REMOVED_MEMBER } from '@drover/test/contracts/step/rejoin-case.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { ETCD_REMOVED_LINE } from '@drover/test/kit/etcd-model/k3s-log-messages.ts'
import { readK3sEventLog, setK3sStartFailure } from '@drover/test/kit/fake-host/fake-host.ts'
import { updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { setSimEtcdPeers } from '@drover/test/kit/fake-host/sim-etcd.ts'
import { simSystemctl } from '@drover/test/kit/fake-host/sim-systemd.ts'
import { expect, it } from 'vitest'
import type { HostWriter } from '../../host/host.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'

const fresh = createPreparedHostFactory()

const start = async (root: string, host: HostWriter = fakeHostAt(root)) => {
  const end = await executeStepOnFakeHost({ root, order: orderForCase(REJOIN_CASE), host })
  return { end: 'code' in end ? end.code : end.type, events: readK3sEventLog(root).join(', ') }
}

it('a removed server whose k3s hangs without a tombstone is stopped, and joins as a new member', async () => {
  expect(await start(await fresh(REJOIN_CASE))).toEqual({ end: 'DONE', events: 'stop, start server, rejoin' })
})

it('a server that is removed while it starts rejoins, although k3s logs nothing', async () => {
  const root = await fresh(REJOIN_CASE)
  setSimEtcdPeers(root, OTHER_VOTERS, [REMOVED_MEMBER])
  let pauses = 0
  const pause = async (): Promise<void> => {
    pauses += 1
    if (pauses === 1) setSimEtcdPeers(root, OTHER_VOTERS)
    if (pauses === 1_000) throw new Error('the step keeps waiting')
  }
  expect(await start(root, { ...fakeHostAt(root), pause })).toMatchObject({ end: 'DONE' })
})

it.each([
  ['a voter still lists it', (root: string) => setSimEtcdPeers(root, OTHER_VOTERS, [REMOVED_MEMBER])],
  [
    'no quorum responds',
    (root: string) => setSimEtcdPeers(root, OTHER_VOTERS.slice(0, 1), OTHER_VOTERS.slice(1)),
  ],
])('a server that logs its removal keeps its data if %s', async (_name, setUp) => {
  const root = await fresh(REJOIN_CASE)
  setUp(root)
  setK3sStartFailure(root, ETCD_REMOVED_LINE)
  const { end, events } = await start(root)
  expect(end).toBe('k3s.removed')
  expect(events).not.toContain('rejoin')
  expect(existsSync(`${root}${DATASTORE_PATHS.tombstone}`)).toBe(false)
})

it('a server that has rejoined by itself while the voters were asked keeps its new member', async () => {
  const root = await fresh(REJOIN_CASE)
  const fake = fakeHostAt(root)
  const stop: HostWriter['units']['stop'] = (unit) => {
    writeFileSync(`${root}${DATASTORE_PATHS.tombstone}`, '')
    simSystemctl(root, 'restart', unit)
    updateHostState(root, (state) => void (state.ledger = []))
    return fake.units.stop(unit)
  }
  expect(await start(root, withHostOverrides(fake, { units: { stop } }))).toEqual({
    end: 'DONE',
    events: 'stop, start server',
  })
})
