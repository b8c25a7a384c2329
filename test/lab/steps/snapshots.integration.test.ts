import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClusterNameSchema, type K3sConfig, RequestIdSchema, type Snapshot } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { prepareK3sBinary, type K3sBinary } from '../drover/k3s-binary.ts'
import { openLab, type Lab } from '../lab.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { until } from '../until.ts'
import {
  bundleStepRunner,
  executeOrder,
  testClusterClaim,
  createClusterCredentials,
  type StepTestHost,
  prepareStepTestHost,
  writeSignedOrder,
  stepCommand,
} from './order-host.ts'

const CLUSTER = ClusterNameSchema.parse('home')
const REQUEST = RequestIdSchema.parse('req-aaaaaaaaaaaaaaaa')
const SERVER = '/var/lib/rancher/k3s/server'
/** Disables everything that runs pods, because the lab has no images. */
const NO_PODS_CONFIG: K3sConfig = {
  disable: ['traefik', 'servicelb', 'metrics-server', 'local-storage', 'coredns'],
  'disable-helm-controller': true,
}

describe.skipIf(skipOrFail())('snapshot and restore steps on a systemd host', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-snapshots-'))
  let k3s: K3sBinary
  let lab: Lab
  let one: StepTestHost
  let taken: Snapshot
  let written = 0

  beforeAll(async () => {
    k3s = await prepareK3sBinary(folder)
    process.stderr.write(`runs on ${k3s.description}\n`)
    const bundle = await bundleStepRunner()
    lab = await openLab({
      name: `snapshots-${String(process.pid)}`,
      hosts: [{ name: 'one', node: true, k3sReal: k3s.isReal }],
    })
    one = await prepareStepTestHost(lab.host('one'), createClusterCredentials(), bundle)
    await one.host.writeFile('/var/lib/drover/import/k3s', readFileSync(k3s.path))
    const sha256 = (await one.host.must('sha256sum /var/lib/drover/import/k3s')).slice(0, 64)
    const address = one.host.address
    const config = {
      'node-name': 'one',
      'node-ip': address,
      'advertise-address': address,
      'tls-san': [address],
      'token-file': '/etc/rancher/k3s/drover-server-token',
      'agent-token-file': '/etc/rancher/k3s/drover-agent-token',
      ...NO_PODS_CONFIG,
    }
    await executeOrder(
      one,
      await writeSignedOrder(one, 'binary.install', {
        params: { version: k3s.version, arch: 'amd64', sha256, origin: 'file', images: [] },
      }),
    )
    await executeOrder(
      one,
      await writeSignedOrder(one, 'k3s.config', {
        params: { role: 'server', claim: testClusterClaim(one), config },
      }),
    )
    await executeOrder(
      one,
      await writeSignedOrder(one, 'k3s.start', {
        params: { role: 'server', cluster: CLUSTER, incarnation: 1, initialises: true, datastore: 'sqlite' },
      }),
    )
  })
  afterAll(async () => {
    await lab.close()
    rmSync(folder, { recursive: true })
  })

  it('snapshot.take snapshots a running server and leaves no extra files', async () => {
    await one.host.must('k3s kubectl create configmap dear --from-literal=a=b -n default')
    const before = await one.host.must(`ls -A ${SERVER}/db`)
    const end = await executeOrder(
      one,
      await writeSignedOrder(one, 'snapshot.take', {
        params: { name: 'first', cluster: CLUSTER, incarnation: 1, datastore: 'sqlite' },
      }),
    )
    expect(end).toMatchObject({ type: 'DONE', result: { grade: 'consistent', version: k3s.version } })
    taken = (end as { result: unknown }).result as Snapshot
    expect(taken.objects).toBeGreaterThan(10)
    expect(await one.host.must(`ls -A ${SERVER}/db`)).toBe(before)
    expect(await one.host.must('ls -A /var/lib/drover/snapshots/first')).toBe('meta.json\nstate.db\n')
    written = Number(await one.host.must('date +%s'))
    await one.host.must('k3s kubectl delete configmap dear -n default')
  })

  it('after a power cut during k3s.restore, k3s stays stopped instead of starting empty; the step resumes', async () => {
    const params = {
      cluster: CLUSTER,
      incarnation: 2,
      seed: one.id,
      datastore: 'sqlite' as const,
      snapshot: 'first',
      sha256: taken.sha256,
      request: REQUEST,
    }
    const id = await writeSignedOrder(one, 'k3s.restore', { params })
    await one.host.must(stepCommand(id).join(' '))
    await until(
      'the data to be set aside',
      async () => ((await one.host.sh(`ls -d ${SERVER}/db.before-2`)).code === 0 ? true : null),
      { everyMs: 10 },
    )
    await one.host.powerCut()
    await one.host.boot()
    expect((await one.host.sh('systemctl is-active k3s')).stdout).toBe('inactive\n')
    expect(await executeOrder(one, id)).toMatchObject({
      type: 'DONE',
      result: { objects: taken.objects, aside: `${SERVER}/db.before-2` },
    })
    // k3s hasn't opened the database yet, so it is byte-identical to the snapshot.
    expect(await one.host.must(`ls -A ${SERVER}/db; sha256sum < ${SERVER}/db/state.db`)).toBe(
      `state.db\n${taken.sha256}  -\n`,
    )
  })

  it('k3s starts on the restored datastore, which contains an object deleted after the snapshot', async () => {
    const params = {
      role: 'server' as const,
      cluster: CLUSTER,
      incarnation: 2,
      initialises: true,
      datastore: 'sqlite' as const,
    }
    expect(await executeOrder(one, await writeSignedOrder(one, 'k3s.start', { params }))).toMatchObject({
      type: 'DONE',
    })
    expect(await one.host.must('k3s kubectl get configmap dear -n default -o name')).toBe('configmap/dear\n')
    expect(await one.host.must('systemctl is-enabled k3s')).toBe('enabled\n')
  })

  it('snapshot.tidy deletes a pre-restore database copy only once it is old and a newer copy exists', async () => {
    const times = (await one.host.must(`stat -c %Y ${SERVER}/db.before-2/state.db*`))
      .trim()
      .split('\n')
      .map(Number)
    expect(Math.max(...times)).toBeGreaterThanOrEqual(written)
    await one.host.must(
      `cp -a ${SERVER}/db.before-2 ${SERVER}/db.before-1; touch -d '30 days ago' ${SERVER}/db.before-1/*`,
    )
    const tidy = (keep: number): Promise<string> =>
      writeSignedOrder(one, 'snapshot.tidy', { params: { cluster: CLUSTER, keep, days: 7 } })
    expect(await executeOrder(one, await tidy(2))).toMatchObject({
      type: 'DONE',
      result: { folders: [], snapshots: [] },
    })
    expect(await executeOrder(one, await tidy(1))).toMatchObject({
      type: 'DONE',
      result: { folders: ['db.before-1'], snapshots: [] },
    })
    expect(await one.host.must(`cd ${SERVER} && ls -d db db.before*`)).toBe('db\ndb.before-2\n')
  })

  it('after a restore, a host rejects a snapshot.take step meant for the pre-restore cluster', async () => {
    const params = { name: 'second', cluster: CLUSTER, incarnation: 1, datastore: 'sqlite' as const }
    expect(await executeOrder(one, await writeSignedOrder(one, 'snapshot.take', { params }))).toMatchObject({
      type: 'FAILED',
      code: 'order.claim',
      undone: 'nothing-to-undo',
    })
  })
})
