import { X509Certificate } from 'node:crypto'
import { createFakeHostDir, fakeHostAt, removeFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'
import { expect, it, onTestFinished, vi } from 'vitest'
import { getObject } from '../../host/read/kube-objects.ts'
import { createApplicationCheck } from './check-applications.ts'

const START = Date.parse('2026-05-04T10:00:00Z')
const stamp = (minute = (Date.now() - START) / 60_000) => new Date(START + minute * 60_000).toISOString()
const ownedBy = (apiVersion: string, kind: string, name: string) => ({
  ownerReferences: [{ apiVersion, kind, name, controller: true }],
})

type PodState = {
  metadata?: object
  spec?: object
  container?: object
  conditions?: object[]
  status?: { phase: string; reason?: string; message?: string }
}
type Pod = { spec: { restartPolicy: string }; status: { phase: string } }

const isSelected = (pod: Pod | undefined, selector: string): boolean =>
  pod !== undefined &&
  selector.split(',').every((term) => {
    const [, field, not, value] = /^(.*?)(!?)=(.*)$/.exec(term) ?? []
    return ((field === 'status.phase' ? pod.status.phase : pod.spec.restartPolicy) === value) === (not === '')
  })

/** Runs the check against an API with these objects by path, and with a watch of the pods. */
const startCheck = (objects: Record<string, unknown> = {}) => {
  vi.useFakeTimers({ now: START, toFake: ['Date'] })
  const root = createFakeHostDir()
  onTestFinished(() => (vi.useRealTimers(), removeFakeHostDir(root)))
  const pods = new Map<string, Pod>()
  /** The changes that each watch hasn't seen yet, by its field selector. */
  const events = new Map<string, string[]>()
  const change = (name: string, pod: Pod | undefined): void => {
    const before = pods.get(name)
    for (const [selector, queue] of events)
      if (isSelected(pod, selector)) queue.push(JSON.stringify({ type: 'MODIFIED', object: pod }))
      else if (isSelected(before, selector)) queue.push(JSON.stringify({ type: 'DELETED', object: before }))
    if (pod === undefined) pods.delete(name)
    else pods.set(name, pod)
  }
  const listPods = (selector: string) => {
    events.set(selector, [])
    const items = [...pods.values()].filter((pod) => isSelected(pod, selector))
    return { metadata: { resourceVersion: '1' }, items }
  }
  const send = async (url: string) => {
    const [path = '', query = ''] = url.split('?')
    const selector = new URLSearchParams(query).get('fieldSelector') ?? ''
    if (query.includes('watch=1'))
      return { status: 200, body: events.get(selector)?.splice(0).join('\n') ?? '' }
    const found =
      path === '/api/v1/pods'
        ? listPods(selector)
        : (objects[path] ?? pods.get(path.split('/pods/')[1] ?? ''))
    return { status: found === undefined ? 404 : 200, body: JSON.stringify(found ?? {}) }
  }
  const api = { send, get: (path: `/${string}`, schema: never) => getObject(send, path, schema) }
  const { check, read } = createApplicationCheck(() => undefined)
  const setPod = (name: string, isReady: boolean, state: PodState = {}): void => {
    const conditions = state.conditions ?? [
      { type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: stamp() },
    ]
    const container = {
      name: 'app',
      ready: isReady,
      state: { running: { startedAt: stamp(0) } },
      ...state.container,
    }
    const metadata = { name, namespace: 'shop', uid: name, resourceVersion: '2', creationTimestamp: stamp(0) }
    const object = {
      metadata: { ...metadata, ...state.metadata },
      spec: { nodeName: 'one', restartPolicy: 'Always', ...state.spec },
      status: { phase: 'Running', conditions, containerStatuses: [container], ...state.status },
    }
    change(name, object)
  }
  const deletePod = (name: string): void => change(name, undefined)
  /** Returns the lasting problems after some minutes. */
  const pass = async (minutes: number) => {
    for (let round = 0; round < minutes * 2; round += 1) {
      vi.advanceTimersByTime(30_000)
      await check(
        { host: fakeHostAt(root), api, settings: {}, upSince: 0, now: Date.now() - START } as never,
        false,
      )
    }
    return (read() ?? []).filter(({ isLasting }) => isLasting)
  }
  return { setPod, deletePod, pass }
}

const CRASHING = {
  restartCount: 3,
  state: { waiting: { reason: 'CrashLoopBackOff' } },
  lastState: { terminated: { reason: 'Error', exitCode: 1 } },
}
const DATABASES = {
  '/apis/example.org/v1': { resources: [{ name: 'databases', kind: 'Database', namespaced: true }] },
  '/apis/example.org/v1/namespaces/shop/databases/invoices': { metadata: {} },
}
const OF_DATABASE = ownedBy('example.org/v1', 'Database', 'invoices')

it("an operator's resource is down once none of its pods is ready, and so is a bare pod", async () => {
  const { setPod, deletePod, pass } = startCheck(DATABASES)
  setPod('invoices-1', false, { metadata: OF_DATABASE, container: CRASHING })
  setPod('invoices-2', true, { metadata: OF_DATABASE })
  setPod('once', false, { spec: { restartPolicy: 'Never' } })
  expect(await pass(6)).toEqual([])
  deletePod('invoices-2')
  setPod('bare', false, { container: CRASHING })
  expect(await pass(2)).toMatchObject([
    { kind: 'Database', name: 'invoices', reason: 'CrashLoopBackOff', object: 'invoices-1' },
    { kind: 'Pod', name: 'bare', reason: 'CrashLoopBackOff' },
  ])
  deletePod('bare')
  expect(await pass(0.5)).toMatchObject([{ name: 'invoices' }])
})

const EVICTED = { phase: 'Failed', reason: 'Evicted', message: 'The node was low on resource: memory.' }

it.each([
  [EVICTED, 'Evicted: The node was low on resource: memory.'],
  [{ phase: 'Succeeded' }, 'Succeeded'],
])(
  "an operator's resource whose pods have all ended with %j is down until one is replaced",
  async (status, evidence) => {
    const { setPod, pass } = startCheck(DATABASES)
    setPod('invoices-1', false, { metadata: OF_DATABASE, status })
    setPod('invoices-2', true, { metadata: OF_DATABASE })
    setPod('task', false, { spec: { restartPolicy: 'Never' }, status })
    expect(await pass(6)).toEqual([])
    setPod('invoices-2', false, { metadata: OF_DATABASE, status })
    expect(await pass(6)).toMatchObject([{ kind: 'Database', reason: 'PodsEnded', evidence }])
    setPod('invoices-3', true, { metadata: OF_DATABASE })
    expect(await pass(2)).toEqual([])
  },
)

const NEVER_STARTS = {
  spec: { restartPolicy: 'Never' },
  container: { state: { waiting: { reason: 'ImagePullBackOff', message: 'no such image' } } },
}

it("an operator's resource whose pods run once is down while none of them can start", async () => {
  const { setPod, pass } = startCheck(DATABASES)
  setPod('step-1', false, { spec: NEVER_STARTS.spec, metadata: OF_DATABASE })
  setPod('step-2', false, { ...NEVER_STARTS, metadata: OF_DATABASE })
  expect(await pass(10)).toEqual([])
  setPod('step-1', false, { spec: NEVER_STARTS.spec, metadata: OF_DATABASE, status: { phase: 'Succeeded' } })
  expect(await pass(7)).toMatchObject([{ kind: 'Database', reason: 'ImagePullFailing', object: 'step-2' }])
})

it("an operator's pods that start one after another, or wait in a queue, are no outage", async () => {
  const { setPod, deletePod, pass } = startCheck(DATABASES)
  for (let step = 0; step < 20; step += 1) {
    setPod('step', false, { ...NEVER_STARTS, metadata: OF_DATABASE })
    expect(await pass(0.5)).toEqual([])
    deletePod('step')
  }
  const spec = { restartPolicy: 'Never', nodeName: undefined, schedulingGates: [{ name: 'queue' }] }
  setPod('queued', false, { spec, container: { state: {} }, metadata: OF_DATABASE })
  expect(await pass(10)).toEqual([])
})

it.each([
  ["an operator's resource", OF_DATABASE, 1],
  ['nobody', {}, 0],
  ['a CronJob', ownedBy('batch/v1', 'CronJob', 'export'), 0],
])("a Job of %s whose pod can't start", async (...row) => {
  const [, owner, count] = row
  const { setPod, pass } = startCheck({
    ...DATABASES,
    '/apis/batch/v1': {
      resources: ['Job', 'CronJob'].map((kind) => ({
        name: `${kind.toLowerCase()}s`,
        kind,
        namespaced: true,
      })),
    },
    '/apis/batch/v1/namespaces/shop/jobs/init': { metadata: { ...owner, namespace: 'shop' } },
    '/apis/batch/v1/namespaces/shop/cronjobs/export': { metadata: {} },
  })
  setPod('init-a', false, { ...NEVER_STARTS, metadata: ownedBy('batch/v1', 'Job', 'init') })
  expect(await pass(7)).toHaveLength(count)
})

it('a Deployment is a problem while fewer than half of the pods that it wants are ready', async () => {
  const status = {
    readyReplicas: 1,
    conditions: [{ type: 'ReplicaFailure', status: 'True', message: 'exceeded quota' }],
  }
  const web = { metadata: { name: 'web', namespace: 'shop' }, spec: { replicas: 10 }, status }
  const { setPod, pass } = startCheck({
    '/apis/apps/v1/deployments': { items: [web] },
    '/apis/apps/v1/namespaces/shop/deployments/web': web,
  })
  const metadata = { ...ownedBy('apps/v1', 'ReplicaSet', 'web-a'), labels: { 'pod-template-hash': 'a' } }
  setPod('web-a-1', true, { metadata })
  expect(await pass(4)).toEqual([])
  const problem = { kind: 'Deployment', name: 'web', reason: 'TooFewPodsReady' }
  expect(await pass(2)).toMatchObject([{ ...problem, evidence: '1 of 10; exceeded quota' }])
  setPod('web-a-2', false, { metadata, container: CRASHING })
  expect(await pass(2.5)).toMatchObject([
    { ...problem, evidence: '1 of 10; its container app exits with code 1 (Error)' },
  ])
  status.readyReplicas = 5
  expect(await pass(2)).toEqual([])
})

it("an operator's resource is a problem while fewer than half of its pods are ready", async () => {
  const { setPod, pass } = startCheck(DATABASES)
  for (const at of [1, 2, 3]) setPod(`invoices-${String(at)}`, at === 1, { metadata: OF_DATABASE })
  expect(await pass(6)).toMatchObject([
    { reason: 'TooFewPodsReady', evidence: "1 of 3; invoices-2 isn't ready" },
  ])
})

it('a generated workload has its top owner, whose label exempts it', async () => {
  const objects = {
    ...DATABASES,
    '/apis/apps/v1/namespaces/shop/statefulsets/db': { metadata: { ...OF_DATABASE, namespace: 'shop' } },
  }
  const { setPod, pass } = startCheck(objects)
  setPod('db-0', false, { metadata: ownedBy('apps/v1', 'StatefulSet', 'db'), container: CRASHING })
  expect(await pass(2)).toMatchObject([
    { kind: 'StatefulSet', owner: { kind: 'Database', name: 'invoices' } },
  ])
  const metadata = { labels: { 'drover.io/ignore-health': 'true' } }
  objects['/apis/example.org/v1/namespaces/shop/databases/invoices'] = { metadata }
  expect(await pass(2)).toEqual([])
})

it("k3s's DaemonSet for a Service names that Service and the port that is taken", async () => {
  const labels = {
    'svccontroller.k3s.cattle.io/svcname': 'front',
    'svccontroller.k3s.cattle.io/svcnamespace': 'bakery',
  }
  const { setPod, pass } = startCheck({
    '/apis/apps/v1/namespaces/shop/daemonsets/svclb': { metadata: { labels } },
    '/api/v1/namespaces/bakery/services/front': { metadata: {} },
  })
  setPod('svclb-1', false, {
    metadata: ownedBy('apps/v1', 'DaemonSet', 'svclb'),
    spec: { nodeName: undefined, containers: [{ name: 'app', ports: [{ hostPort: 80 }] }] },
    conditions: [{ type: 'PodScheduled', status: 'False', message: "1 node(s) didn't have free ports" }],
  })
  const owner = { kind: 'Service', namespace: 'bakery', name: 'front' }
  expect(await pass(6)).toMatchObject([{ owner, reason: 'HostPortTaken', evidence: 'port 80' }])
})

it.each([
  { readinessProbe: { initialDelaySeconds: 720 } },
  { startupProbe: { failureThreshold: 72, periodSeconds: 10 } },
])('a pod with %j counts as down only after that time, unless it was ready', async (probes) => {
  const { setPod, pass } = startCheck()
  const spec = { containers: [{ name: 'app', ...probes }] }
  setPod('slow', false, { spec })
  await pass(1)
  setPod('started', false, { spec })
  expect(await pass(11)).toMatchObject([{ name: 'started' }])
  expect(await pass(2)).toMatchObject([{ name: 'slow' }, { name: 'started' }])
})

it('a pod that loses its readiness between all samples is one outage, until it stays ready', async () => {
  const { setPod, pass } = startCheck()
  const counts: number[] = []
  for (let minute = 0; minute < 15; minute += 1) {
    setPod('web', false)
    setPod('web', true)
    counts.push((await pass(1)).length)
  }
  expect(counts.join('')).toMatch(/^0{1,8}1+$/)
  expect((await pass(1))[0]?.evidence).toContain('web keeps losing its readiness')
  expect(await pass(3)).toEqual([])
})

it.each([
  ['OOMKilled', 137, 10, 1],
  ['Error', 137, 10, 1],
  ['Error', 137, 1, 0],
  ['Error', 1, 10, 0],
  ['Unknown', 255, 10, 0],
])('three exits with %s and code %d, %d min apart, are %d problems for an hour', async (...row) => {
  const [reason, exitCode, minutes, count] = row
  const { setPod, pass } = startCheck()
  for (const restartCount of [1, 2, 3]) {
    expect(await pass(minutes)).toEqual([])
    setPod('web', true, {
      container: { restartCount, lastState: { terminated: { reason, exitCode, finishedAt: stamp() } } },
    })
  }
  expect(await pass(1)).toMatchObject(
    Array.from({ length: count }, () => ({ reason: 'ContainerKilled', container: 'app' })),
  )
  expect(await pass(60)).toEqual([])
})

const startCronJob = (status: object, spec: object = {}) => {
  const metadata = { name: 'export', namespace: 'shop', uid: 'export', creationTimestamp: stamp(-9_000) }
  const job = { metadata, spec: { jobTemplate: {}, ...spec }, status }
  return { job, ...startCheck({ '/apis/batch/v1/cronjobs': { items: [job] } }) }
}
const ACTIVE = [{ name: 'export-1' }]

it("a CronJob whose run can't start is a problem until its next success", async () => {
  const { job, setPod, deletePod, pass } = startCronJob({ active: ACTIVE, lastScheduleTime: stamp(0) })
  setPod('export-1-a', false, {
    metadata: ownedBy('batch/v1', 'Job', 'export-1'),
    spec: { restartPolicy: 'OnFailure' },
    container: { state: { waiting: { reason: 'ImagePullBackOff', message: 'no such image' } } },
  })
  expect(await pass(4)).toEqual([])
  expect(await pass(1)).toMatchObject([
    { kind: 'CronJob', name: 'export', evidence: 'a run is stuck: no such image' },
  ])
  deletePod('export-1-a')
  expect(await pass(5)).toHaveLength(1)
  job.status = { lastScheduleTime: stamp(0), lastSuccessfulTime: stamp() }
  expect(await pass(0.5)).toEqual([])
})

const FAILED = { lastScheduleTime: stamp(-5), lastSuccessfulTime: stamp(-1_440) }
const HUNG = { active: ACTIVE, lastScheduleTime: stamp(-1_500) }

it.each([
  ['last run has failed', FAILED, {}, 1],
  ['last run has failed, but which is suspended', FAILED, { suspend: true }, 0],
  ['last run has failed soon after a success', { ...FAILED, lastSuccessfulTime: stamp(-10) }, {}, 0],
  ['last run has succeeded', { lastScheduleTime: stamp(-300), lastSuccessfulTime: stamp(-290) }, {}, 0],
  ['run is under way', { ...FAILED, active: ACTIVE }, {}, 0],
  ['run has lasted a day', HUNG, {}, 1],
  [
    'run has lasted a day of its deadline',
    HUNG,
    { jobTemplate: { spec: { activeDeadlineSeconds: 200_000 } } },
    0,
  ],
])('a CronJob whose %s', async (...row) => {
  const [, status, spec, count] = row
  expect(await startCronJob(status, spec).pass(6)).toHaveLength(count)
})

it('a CronJob whose runs replace each other has stopped succeeding', async () => {
  const { job, pass } = startCronJob({ ...FAILED, active: ACTIVE })
  await pass(6)
  job.status = { ...job.status, lastScheduleTime: stamp() }
  expect(await pass(4)).toMatchObject([{ reason: 'CronJobFailing' }])
})

it("an object that can't be read fails the check, instead of passing for healthy", async () => {
  await expect(startCheck({ '/apis/batch/v1/cronjobs': { items: [{}] } }).pass(1)).rejects.toThrow('metadata')
})

it("Traefik's default certificate is checked, also behind many Secrets that don't exist", async () => {
  const { cert } = await certificatePair()
  const metadata = { name: 'default', namespace: 'shop' }
  const tls = Array.from({ length: 20 }, (_, at) => ({ secretName: `missing-${String(at)}` }))
  const spec = { certificates: tls, defaultCertificate: { secretName: 'default' } }
  const { pass } = startCheck({
    '/apis/networking.k8s.io/v1/ingresses': { items: [{ metadata, spec: { tls } }] },
    '/apis/traefik.io/v1alpha1/tlsstores': { items: [{ metadata, spec }] },
    '/api/v1/namespaces/shop/secrets/default': { metadata, data: { 'tls.crt': btoa(cert) } },
  })
  vi.setSystemTime(new X509Certificate(cert).validToDate)
  expect(await pass(0.5)).toMatchObject([{ kind: 'TLSStore', reason: 'CertificateNotRenewed' }])
})

it.each([
  ["doesn't exist", undefined],
  [
    'has no certificate',
    { metadata: { name: 'web-tls', namespace: 'shop' }, data: { 'tls.crt': btoa('changeme') } },
  ],
])("an Ingress's Secret that %s is a problem after the time that issuing takes", async (why, secret) => {
  const spec = { tls: [{ secretName: 'web-tls' }] }
  const annotations = { 'traefik.ingress.kubernetes.io/router.tls.certresolver': 'acme' }
  const items = [
    { metadata: { name: 'resolved', namespace: 'blog', annotations }, spec },
    { metadata: { name: 'web', namespace: 'shop' }, spec },
  ]
  const objects = {
    '/apis/networking.k8s.io/v1/ingresses': { items },
    '/api/v1/namespaces/shop/secrets/web-tls': secret,
  }
  const { pass } = startCheck(objects)
  expect(await pass(4)).toEqual([])
  expect(await pass(2)).toMatchObject([
    { name: 'web', reason: 'CertificateMissing', evidence: `its Secret web-tls ${why}` },
  ])
  const data = { 'tls.crt': btoa((await certificatePair()).cert) }
  objects['/api/v1/namespaces/shop/secrets/web-tls'] = {
    metadata: { name: 'web-tls', namespace: 'shop' },
    data,
  }
  expect(await pass(1)).toEqual([])
})
