import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { expect, it } from 'vitest'
import { readReachableEtcdPeers } from './etcd.ts'

const fresh = createPreparedHostFactory()

it('lists the reachable etcd peers, or returns null on a host without a member', async () => {
  const host = fakeHostAt(await fresh('etcd.promote'))
  expect(await readReachableEtcdPeers(host)).toEqual(['11757004636526054976'])
  expect(
    await readReachableEtcdPeers(withHostOverrides(host, { etcd: { canReachPeer: async () => false } })),
  ).toEqual([])
  expect(await readReachableEtcdPeers(fakeHostAt(await fresh('k3s.config')))).toBeNull()
})
