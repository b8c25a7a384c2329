// A snapshot's one-time work after its restore, with the real etcd and Kubernetes's own controllers.
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { ETCD_DATABASE } from '../../../packages/agent/src/host/read/datastore.ts'
import { snapshotFile } from '../../../packages/agent/src/host/read/snapshots.ts'
import { holdRestoredWork, readHeldWork } from '../../../packages/agent/src/steps/restore/hold-work.ts'
import { recordSnapshotWorkloads } from '../../../packages/agent/src/steps/restore/record-workloads.ts'
import { describeHeldWork } from '../../../packages/coordinator/src/core/run/held-work.ts'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import type { Pod } from '../../kit/kubernetes/objects.ts'
import { hasKubernetes, pathOfProgram } from '../../kit/kubernetes/programs.ts'
import { STEP_TEST_PARAMS } from '../step/step-case.ts'

const RESTORE = { ...STEP_TEST_PARAMS['k3s.restore'], datastore: 'etcd', snapshot: 'before' } as const
const HASH_BYTES = 32
/** A CronJob runs at most once a minute. */
const WAIT = { timeout: 90_000 }
const HELM_LABELS = { 'helmcharts.helm.cattle.io/chart': 'traefik' }

const podOf = (app: string, restartPolicy = 'Never', labels = {}) => ({
  metadata: { labels: { app, ...labels } },
  spec: { restartPolicy, containers: [{ name: 'main', image: 'busybox' }] },
})
const batch = (kind: string, name: string, spec: object, labels = {}) => ({
  apiVersion: 'batch/v1',
  kind,
  metadata: { namespace: 'default', name, labels },
  spec,
})
const barePod = (name: string, restartPolicy: string, namespace = 'default') => {
  const { metadata, spec } = podOf(name, restartPolicy)
  return { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, namespace, name }, spec }
}
const cronJob = (name: string, spec: object) =>
  batch('CronJob', name, { ...spec, jobTemplate: { spec: { template: podOf(name) } } })

const OBJECTS = [
  batch('Job', 'pay', { backoffLimit: 0, template: podOf('pay') }),
  batch('Job', 'pending', { template: podOf('pending', 'OnFailure') }),
  batch('Job', 'finished', { template: podOf('finished') }),
  batch('Job', 'deleted', { template: podOf('deleted') }),
  batch('Job', 'helm', { template: podOf('helm', 'OnFailure', HELM_LABELS) }, HELM_LABELS),
  barePod('once', 'OnFailure'),
  barePod('lasting', 'Always'),
  barePod('helper', 'Never', 'kube-system'),
  cronJob('frequent', { schedule: '* * * * *', concurrencyPolicy: 'Forbid' }),
  cronJob('overdue', { schedule: '@every 1h', suspend: true }),
]

describe.runIf(hasKubernetes('restored work'))('a restore starts no one-time work', () => {
  let cluster: TestCluster
  let commands: readonly string[]
  /** The label `app` of each pod that a kubelet has started. */
  let started: string[] = []
  const startedApps = (): string[] => [...new Set(started)].toSorted()
  const appOf = ({ metadata }: Pod): string => metadata.labels?.['app'] ?? ''
  const waitFor = (job: string, condition: string) =>
    cluster.kubectl(`wait job/${job} --for=condition=${condition} --timeout=60s`)

  beforeAll(async () => {
    cluster = await startCluster(['one'])
    const { root, host } = cluster.hostOf('one')
    cluster.hooks.start = (pod) => {
      started.push(appOf(pod))
      if (appOf(pod) === 'pending') return new Promise(() => undefined)
      return appOf(pod) === 'finished' ? 'succeeded' : 'ready'
    }
    await cluster.apply(OBJECTS)
    await cluster.change('PATCH', '/apis/batch/v1/namespaces/default/cronjobs/overdue/status', {
      status: { lastScheduleTime: new Date(Date.now() - 5_400_000).toISOString() },
    })
    // All but the suspended CronJob get a pod.
    await vi.waitUntil(() => startedApps().length === OBJECTS.length - 1, WAIT)
    await waitFor('finished', 'Complete')
    await cluster.kubectl('delete job deleted --cascade=foreground')

    const saved = readFileSync(await cluster.takeSnapshot())
    const place = (path: string, bytes: Uint8Array): void => {
      mkdirSync(dirname(`${root}${path}`), { recursive: true })
      writeFileSync(`${root}${path}`, bytes)
    }
    place(snapshotFile({ name: RESTORE.snapshot, datastore: 'etcd' }), saved)
    place(ETCD_DATABASE, saved.subarray(0, -HASH_BYTES))
    await recordSnapshotWorkloads(host, RESTORE)
    await holdRestoredWork(host, RESTORE)
    const result = { objects: 0, aside: '', held: (await readHeldWork(host, RESTORE)).held }
    const order = { id: 'ord-aaaaaaaa', kind: 'k3s.restore', state: { kind: 'done', result } }
    commands = describeHeldWork(order as never).map(({ args }) => String(args['command']))

    const file = `${root}${ETCD_DATABASE}`
    appendFileSync(file, createHash('sha256').update(readFileSync(file)).digest())
    started = []
    cluster.hooks.start = (pod) => (started.push(appOf(pod)), 'succeeded')
    await cluster.restoreSnapshot(file)
  }, 180_000)
  afterAll(() => cluster.stop())

  it("only lasting pods and the cluster's own work start again, and a CronJob's next runs", async () => {
    await cluster.kubectl(['patch', 'cronjob', 'overdue', '-p', '{"spec":{"suspend":false}}'])
    await waitFor('pay', 'Suspended')
    await expect.poll(startedApps, WAIT).toEqual(expect.arrayContaining(['frequent', 'helm']))
    expect(startedApps()).toEqual(['frequent', 'helm', 'helper', 'lasting'])
    await waitFor('finished', 'Complete')
  })

  it('each printed command starts its work, also a Job that allows no retry', async () => {
    expect(commands.map((command) => / (?:job|pod) ([a-z]+)/.exec(command)?.[1])).toEqual([
      'frequent',
      'pay',
      'pending',
      'once',
      'frequent',
    ])
    const env = { PATH: `${dirname(pathOfProgram('kubectl'))}:/bin`, KUBECONFIG: cluster.kubeconfig }
    for (const command of commands)
      await promisify(execFile)('sh', ['-c', command], { env, cwd: dirname(cluster.kubeconfig) })
    for (const job of ['pay', 'pending', 'frequent-aaaaaa']) await waitFor(job, 'Complete')
    await expect.poll(startedApps, WAIT).toContain('once')
    expect(started).not.toContain('overdue')
  })

  it('the manifests can still be applied', async () => {
    await cluster.apply(OBJECTS.filter(({ metadata }) => ['pay', 'frequent'].includes(metadata.name)))
    expect(await cluster.kubectl('get cronjob frequent -o jsonpath={.spec.suspend}')).toBe('false')
  })
})
