import { listedNode, listedPod } from '@drover/test/kit/cli/listed-objects.ts'
import { expect, it } from 'vitest'
import { describeClusterDamage, judgeCluster } from '../health/cluster-damage.ts'
import { readClusterObjects } from './read-cluster-objects.ts'

const workload = (name: string, replicas: number, labels = {}) => ({
  metadata: { name, namespace: 'shop', labels },
  spec: { replicas },
})
const job = { ...listedPod('job', 'two', 'False'), spec: { restartPolicy: 'Never' } }

const LISTS: Readonly<Record<string, readonly object[]>> = {
  nodes: [
    listedNode('one', '10.0.0.1', 'Unknown'),
    listedNode('two', '10.0.0.2'),
    listedNode('three', '10.0.0.3'),
  ],
  pods: [
    listedPod('db', 'one'),
    listedPod('web', 'one'),
    listedPod('web', 'two'),
    listedPod('cache', 'three'),
    listedPod('broken', 'two', 'False'),
    listedPod('ignored', 'one'),
    job,
  ],
  statefulsets: [workload('ignored', 1, { 'drover.io/ignore-health': 'true' }), workload('stopped', 0)],
  deployments: [workload('podless', 1)],
}

/** Has one item on each page. */
const get = async (path: string) => {
  const [, kind = '', at = '0'] = /(\w+)\?limit=\d+(?:&continue=(\d+))?$/.exec(path) ?? []
  const [item, next] = (LISTS[kind] ?? []).slice(Number(at))
  const metadata = next === undefined ? {} : { continue: String(Number(at) + 1) }
  return { status: 200, body: JSON.stringify({ metadata, items: item === undefined ? [] : [item] }) }
}

it('a workload is down without a ready pod on a working Node, unless it is exempt', async () => {
  expect(describeClusterDamage(judgeCluster(await readClusterObjects(get), ['10.0.0.3']), 3)).toEqual([
    'one is down (NotReady).',
    "There is no answer from three, which Kubernetes hasn't marked NotReady yet.",
    'No ready pod is left for 3 workloads: StatefulSet shop/db, StatefulSet shop/broken, Deployment shop/podless.',
    'Without three, no ready pod is left for StatefulSet shop/cache.',
  ])
})

it.each([null, { status: 403, body: '{"items":[]}' }, { status: 200, body: '{' }])(
  'if one list is answered with %j, nothing is known',
  async (response) => {
    const objects = await readClusterObjects(async (path) =>
      path.includes('daemonsets') ? response : get(path),
    )
    expect(Object.keys(judgeCluster(objects))).toEqual(['error'])
  },
)
