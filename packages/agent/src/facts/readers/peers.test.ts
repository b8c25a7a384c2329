import { createModels } from '@drover/test/contracts/step/models.ts'
import { hostOf } from '@drover/test/contracts/step/step-case.ts'
import { standIn } from '@drover/test/kit/fake-host/stand-in.ts'
import { expect, it } from 'vitest'
import { readPeers } from './peers.ts'

const fresh = createModels()

it('lists the reachable etcd peers, or returns null on a host without a member', async () => {
  const host = hostOf(await fresh('etcd.promote'))
  expect(await readPeers(host)).toEqual(['11757004636526054976'])
  expect(await readPeers(standIn(host, { etcd: { hears: async () => false } }))).toEqual([])
  expect(await readPeers(hostOf(await fresh('k3s.config')))).toBeNull()
})
