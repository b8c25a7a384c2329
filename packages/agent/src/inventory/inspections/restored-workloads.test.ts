import type { InspectionParams } from '@drover/protocol/inspections'
import { expect, it } from 'vitest'
import type { HostReader } from '../../host/host.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { inspectRestoredWorkloads } from './restored-workloads.ts'

const DNS = 'StatefulSet kube-system/dns'
const DB = 'StatefulSet shop/db'
const WEB = 'StatefulSet shop/web'
const READY = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
const UNREADY = { phase: 'Running' }
const UNSCHEDULABLE = { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] }

const pod = (workload: string, { status = READY as object, resourceVersion = '101' } = {}) => {
  const [kind, namespace, name] = workload.split(/[ /]/)
  return {
    metadata: {
      name: `${name}-0`,
      namespace,
      resourceVersion,
      ownerReferences: [{ kind, name, controller: true }],
    },
    spec: {
      nodeName: name,
      volumes: workload === DB ? [{ persistentVolumeClaim: { claimName: 'data' } }] : [],
    },
    status,
  }
}

/** The snapshot has revision 100, and one ready pod of each workload. Each pod's Node has the workload's name. */
const inspect = (
  changed: readonly ReturnType<typeof pod>[],
  params: Partial<InspectionParams<'restored-workloads'>>,
  incarnation = 2,
) => {
  const pods = new Map([pod(DNS), pod(DB), pod(WEB), ...changed].map((one) => [one.metadata.name, one]))
  const files: Record<string, object> = {
    [HOST_PATHS.claim]: { cluster: 'home', incarnation, seed: 'h-aaaaaaaaaaaaaaaa' },
    [HOST_PATHS.restoredWorkloads]: {
      incarnation: 2,
      revision: 100,
      ready: { [DNS]: 1, [DB]: 1, [WEB]: 1, 'StatefulSet shop/deleted': 1 },
    },
  }
  const get = async (_identity: unknown, path: string) => ({
    status: path.endsWith('/deleted') ? 404 : 200,
    body: JSON.stringify({ metadata: {}, spec: {}, items: [...pods.values()] }),
  })
  const host = { kube: { get }, files: { text: async (path: string) => JSON.stringify(files[path]) } }
  return inspectRestoredWorkloads(host as unknown as HostReader, {
    absent: [],
    lacksHosts: false,
    lostClaims: [],
    ...params,
  })
}

const STORED = { resourceVersion: '100' }
const LOST = { lacksHosts: true }

it.each([
  ['all pods are ready again', [], {}, [], []],
  ['a pod is ready only in the snapshot', [pod(WEB, STORED)], {}, [WEB], []],
  [
    'a workload was already broken in the snapshot',
    [pod('StatefulSet shop/broken', { status: UNREADY })],
    {},
    [],
    [],
  ],
  [
    "a database's folder was deleted with its namespace",
    [pod(DB, { status: UNREADY }), pod(WEB, { status: UNREADY }), pod(DNS, { status: UNREADY })],
    { lostClaims: ['shop/data'] },
    [DNS],
    [DB, WEB],
  ],
  ['a pod fits nowhere although all hosts are there', [pod(WEB, { status: UNSCHEDULABLE })], {}, [WEB], []],
  ['a pod fits on none of the remaining hosts', [pod(WEB, { status: UNSCHEDULABLE })], LOST, [], [WEB]],
  [
    'a pod is on a host that is away',
    [pod(WEB, STORED), pod(DB, { status: UNREADY })],
    { ...LOST, absent: ['web'] },
    [DB],
    [WEB],
  ],
  [
    'a database has lost its volume',
    [pod(DB, { status: UNSCHEDULABLE }), pod(WEB, { status: UNREADY }), pod(DNS, { status: UNREADY })],
    LOST,
    [DNS],
    [DB, WEB],
  ],
])('the late and the stranded workloads when %s', async (...[, pods, params, late, stranded]) => {
  const report = await inspect(pods, params)
  expect([report?.late, report?.stranded].map((list) => list?.map(({ name }) => name))).toEqual([
    late,
    stranded,
  ])
})

it("the record of an earlier restore isn't used", async () => expect(await inspect([], {}, 3)).toBeNull())
