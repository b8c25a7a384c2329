import type { Datastore } from '@drover/protocol'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { field, storedValue, type Write, writeDatastore } from '@drover/test/kit/builders/datastore-file.ts'
import { expect, it } from 'vitest'
import { readSnapshotWorkloads } from '../../host/read/snapshot-workloads.ts'
import { snapshotFile } from '../../host/read/snapshots.ts'
import { recordSnapshotWorkloads } from './record-workloads.ts'

const fresh = createPreparedHostFactory()

const withStatus = (id: number, ready: number): Buffer => storedValue(field(3, field(id, ready)))

const LONG_NAME = 'db'.repeat(60)
const WRITES: readonly Write[] = [
  ['/registry/deployments/shop/web', 300, withStatus(7, 2)],
  ['/registry/deployments/shop/web', 200, withStatus(7, 1)],
  ['/registry/deployments/shop/broken', 210, withStatus(7, 1)],
  ['/registry/deployments/shop/broken', 310, withStatus(7, 0)],
  [`/registry/statefulsets/shop/${LONG_NAME}`, 320, withStatus(3, 1)],
  ['/registry/daemonsets/kube-system/lb', 330, withStatus(4, 3)],
  ['/registry/deployments/shop/deleted', 220, withStatus(7, 1)],
  ['/registry/deployments/shop/deleted', 230],
  ['/registry/pods/shop/web-1', 340, withStatus(1, 1)],
  ['/registry/events/shop/a', 350, Buffer.from('about /registry/deployments/shop/other')],
]

const record = async (
  root: string,
  params: { datastore: Datastore; snapshot: string; incarnation: number },
  writes = WRITES,
) => {
  const path = `${root}${snapshotFile({ name: params.snapshot, datastore: params.datastore })}`
  writeDatastore(params.datastore, path, writes)
  await recordSnapshotWorkloads(fakeHostAt(root), { ...STEP_TEST_PARAMS['k3s.restore'], ...params })
  return readSnapshotWorkloads(fakeHostAt(root))
}

const READY = {
  'Deployment shop/web': 2,
  [`StatefulSet shop/${LONG_NAME}`]: 1,
  'DaemonSet kube-system/lb': 3,
}

it.each(['etcd', 'sqlite'] as const)(
  'the ready workloads are read from a snapshot of %s',
  async (datastore) =>
    expect(
      await record(await fresh('k3s.restore'), { datastore, snapshot: 'first', incarnation: 2 }),
    ).toEqual({
      incarnation: 2,
      revision: 340,
      ready: READY,
      held: { named: [], more: 0 },
    }),
)

it("the snapshot that follows a restore has that restore's ready workloads, although they were restarting", async () => {
  const root = await fresh('k3s.restore')
  await record(root, { datastore: 'etcd', snapshot: 'first', incarnation: 2 })
  const restarting: Write = ['/registry/deployments/shop/web', 400, withStatus(7, 0)]
  expect(
    await record(root, { datastore: 'etcd', snapshot: 'restored-2', incarnation: 3 }, [restarting]),
  ).toEqual({
    incarnation: 3,
    revision: 400,
    ready: READY,
    held: { named: [], more: 0 },
  })
})
