import { setTimeout as wait } from 'node:timers/promises'
import { K3S_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { etcdVotersOn } from './drover/etcd-members.ts'
import { waitUntilHealthy } from './drover/health.ts'
import { waitForJournalRecord } from './drover/journal-triggers.ts'
import { kubectl } from './drover/pods.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const LONG_TIMEOUT = { timeoutMs: 1_200_000 }
const NODE_PORT = 30_080

const SPEC = `cluster: home
k3s: { version: VERSION, origin: cache }
servers: { count: 1 }
agents: { names: [two, three] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

/** Drover allows this flag, and the kubelet exits on a value above 100. */
const specWithThreshold = (percent: number): string =>
  `${SPEC}serverOptions: { kubelet-arg: [image-gc-high-threshold=${String(percent)}] }\n`

/** Two web servers on different Nodes, of which a drain may evict one at a time. */
const WORKLOAD = `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 10
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: web } } }
      containers:
        - name: web
          image: docker.io/library/busybox:lab
          imagePullPolicy: Never
          command: [httpd, -f, -p, "8080", -h, /]
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { minAvailable: 1, selector: { matchLabels: { app: web } } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: NodePort, selector: { app: web }, ports: [{ port: 8080, nodePort: ${String(NODE_PORT)} }] }
`

/** Asks the workload through each host in turn, as a load balancer would. */
const isAnswering = async ({ lab }: Site): Promise<boolean> => {
  for (const { address } of lab.hosts()) {
    const curl = ['curl', '-s', '--noproxy', '*', '-m', '5', `http://${address}:${String(NODE_PORT)}/`]
    if ((await lab.admin.exec(curl)).code === 0) return true
  }
  return false
}

/** Runs `work` while asking the workload, and returns when it didn't answer. The stand-in runs no pods to ask. */
const outagesDuring = async (site: Site, work: () => Promise<unknown>): Promise<readonly string[]> => {
  const outages: string[] = []
  const done = new AbortController()
  const ask = async (): Promise<void> => {
    let requests = 0
    for (; !done.signal.aborted; await wait(250), requests += 1)
      if (!(await isAnswering(site))) outages.push(new Date().toISOString())
    process.stdout.write(`the workload missed ${String(outages.length)} of ${String(requests)} requests\n`)
  }
  await Promise.all([work().finally(() => done.abort()), site.k3s.isReal ? ask() : null])
  return outages
}

describe.skipIf(skipOrFail())('a cluster of one server and two agents', () => {
  let site: Site
  let one: Host
  let workingConfig = ''
  const apply = (spec: string, ...flags: readonly string[]) =>
    site.drover(['apply', '-f', site.spec('home', spec), '--yes', ...flags], LONG_TIMEOUT)

  const expectRolledBack = async (): Promise<void> => {
    expect(await one.readFile(K3S_LAYOUT.dropIn)).toBe(workingConfig)
    expect(await one.must('systemctl is-active k3s; curl -s http://127.0.0.1:10248/healthz')).toBe(
      'active\nok',
    )
    expect(await kubectl(one, ['get', 'nodes'])).toMatch(/^one +Ready/m)
  }

  const returnToWorkingSpec = async (): Promise<void> => {
    expect(await apply(SPEC, '--wait')).toMatchObject({ code: 0 })
    await waitUntilHealthy(site)
  }

  beforeAll(async () => {
    site = await openSite({ name: 'promotion', hosts: { one: 'node', two: 'node', three: 'node' } })
    one = site.lab.host('one')
  })
  afterAll(() => site.close())

  test('is created and becomes healthy', async () => {
    await returnToWorkingSpec()
    workingConfig = await one.readFile(K3S_LAYOUT.dropIn)
    expect(workingConfig).not.toContain('image-gc-high-threshold')
    await kubectl(one, ['create', 'configmap', 'dear', '--from-literal=a=b', '-n', 'default'])
    if (!site.k3s.isReal) return
    await kubectl(one, ['apply', '-f', '-'], WORKLOAD)
    await kubectl(one, ['rollout', 'status', 'deployment/web'])
    await until('the workload', async () => (await isAnswering(site)) || null)
  })

  test('rolls back an option that stops the kubelet, and shows the cause', async () => {
    const { code, stdout, stderr } = await apply(specWithThreshold(200), '--wait')
    expect(`${stdout}${stderr}`).toMatch(/image-gc-high-threshold\)\s+200[^]*rolled\s+this\s+host\s+back/)
    expect(code).not.toBe(0)
    await expectRolledBack()
    await returnToWorkingSpec()
  })

  test('rolls it back while the coordinator is down, and reports that afterwards', async () => {
    const step = { host: one, kind: 'k3s.start', since: Date.now(), everyMs: 50, limitMs: 600_000 } as const
    await Promise.all([apply(specWithThreshold(201)), waitForJournalRecord({ ...step, type: 'APPLYING' })])
    await site.killCoordinator()
    const { records } = await waitForJournalRecord({ ...step, type: 'FAILED', everyMs: 500 })
    expect(records.find(({ type }) => type === 'FAILED')).toMatchObject({ undone: 'undone' })
    await expectRolledBack()
    await site.startCoordinator()
    await expect
      .poll(async () => (await site.drover(['status', 'home'])).stdout, { timeout: 120_000, interval: 2000 })
      .toMatch(/rolled\s+this\s+host\s+back/)
    await returnToWorkingSpec()
  })

  test('becomes three servers when one line changes, while a workload keeps answering', async () => {
    const three = SPEC.replace('count: 1', 'count: 3')
    const outages = await outagesDuring(site, async () => {
      expect(await apply(three, '--wait')).toMatchObject({ code: 0 })
      await waitUntilHealthy(site)
    })
    expect(outages).toEqual([])
    expect(await etcdVotersOn(one)).toEqual(['one', 'three', 'two'])
    const names = await kubectl(site.lab.host('three'), ['get', 'configmaps', '-n', 'default', '-o', 'name'])
    expect(names).toContain('configmap/dear')
    expect((await apply(three)).stdout).toContain('Nothing to do')
  })
})
