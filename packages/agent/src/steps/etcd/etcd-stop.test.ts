import { HostIdSchema, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import {
  fakeHostAt,
  orderForCase,
  STEP_TEST_HOST_ID,
  STEP_TEST_PARAMS,
} from '@drover/test/contracts/step/step-case.ts'
import { expect, it } from 'vitest'
import { readEtcdStopped } from '../../host/read/etcd-log.ts'

const fresh = createPreparedHostFactory()
const OTHER = HostIdSchema.parse('h-bbbbbbbbbbbbbbbb')

// The host's own log ends at term 2 and index 3.
it.each([
  ['another server with the same log', OTHER, { term: 2, index: 3 }, 2],
  ['another server with a longer log of an older term', OTHER, { term: 3, index: 1 }, 2],
  ['another server with a newer log', OTHER, { term: 2, index: 2 }, undefined],
  ['the first server, whose log has grown', STEP_TEST_HOST_ID, { term: 2, index: 2 }, 2],
  ['the first server, whose log has shrunk', STEP_TEST_HOST_ID, { term: 2, index: 4 }, undefined],
])('etcd.stop counts only if no write can be lost: %s', async (...[, seed, log, stopped]) => {
  const root = await fresh('etcd.stop')
  const order = {
    ...orderForCase('etcd.stop'),
    params: { ...STEP_TEST_PARAMS['etcd.stop'], seed, log },
  } as TypedOrder
  const result = await executeStepOnFakeHost({ root, order })
  expect(result).toMatchObject(stopped === undefined ? { code: 'etcd.log-changed' } : { type: 'DONE' })
  expect(await readEtcdStopped(fakeHostAt(root))).toBe(stopped)
  expect((await fakeHostAt(root).units.state('k3s')).enabled).toBe(stopped === undefined)
})

it('a server whose k3s is enabled again no longer counts as stopped, and is not restored from its log', async () => {
  const root = await fresh('etcd.stop')
  await executeStepOnFakeHost({ root, order: orderForCase('etcd.stop') })
  await fakeHostAt(root).units.enable('k3s')
  const { cluster, incarnation, seed } = STEP_TEST_PARAMS['etcd.stop']
  const params = { cluster, incarnation, seed, datastore: 'etcd', fromLog: true }
  const order = { ...orderForCase('k3s.restore'), params } as TypedOrder
  expect(await executeStepOnFakeHost({ root, order })).toMatchObject({ code: 'etcd.log-changed' })
})
