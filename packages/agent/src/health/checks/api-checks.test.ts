import { DRAINED_LABEL, K3S_LAYOUT } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { createHealthHost } from '../../../../../test/kit/resident/health-host.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { createAdmissionCheck } from './admission.ts'
import { checkApi, createEndpointCheck, createWritesCheck } from './api.ts'
import { createComponentsCheck as createAllChecks } from './components.ts'
import { type K3sCheck, worstOf } from '../check.ts'

const LEASES = '/apis/coordination.k8s.io/v1/namespaces'

it("a failed /readyz names the API server's failed checks", async () => {
  const { serve, context } = createHealthHost()
  serve('/readyz', '[+]ping ok\n[-]etcd failed: reason withheld\n[+]log ok\nreadyz check failed', 500)
  expect(await checkApi(await context())).toMatchObject({ reason: 'APIServerNotReady', subject: 'etcd' })
})

it('an API server that answers a ping but not /readyz is slow, and one that answers neither is down', async () => {
  const { context } = createHealthHost()
  const base = await context()
  const checkWith = (answered: readonly string[]) => {
    const send = async (path: string) => (answered.includes(path) ? { status: 200, body: 'ok' } : null)
    return checkApi({ ...base, api: { ...base.api, send } })
  }
  expect(await checkWith(['/livez/ping'])).toMatchObject({ status: 'unknown', reason: 'APIServerSlow' })
  expect(await checkWith([])).toMatchObject({ status: 'failed' })
})

describe('endpoint', () => {
  it("the spec's endpoint fails only after it has answered once", async () => {
    const { write, serve, context } = createHealthHost()
    const check = createEndpointCheck()
    write(K3S_LAYOUT.dropIn, 'advertise-address: "10.0.0.1"\ntls-san:\n  - "api.example"\n  - "10.0.0.1"\n')
    expect((await check(await context())).status).toBe('notApplicable')
    serve('https://api.example:6443/version', {})
    expect((await check(await context())).status).toBe('passed')
    serve('https://api.example:6443/version', '', 502)
    expect(await check(await context())).toMatchObject({
      reason: 'EndpointUnreachable',
      subject: 'https://api.example:6443',
    })
  })

  it("an agent asks at the address in its kubelet's kubeconfig", async () => {
    const { write, serve, context } = createHealthHost()
    const check = async () => createEndpointCheck()(await context({ role: 'agent' }))
    write(`${K3S_LAYOUT.data}/agent/kubelet.kubeconfig`, '- cluster:\n    server: https://[::1]:6444\n')
    expect((await check()).reason).toBe('ServersUnreachable')
    serve('https://[::1]:6444/version', {})
    expect((await check()).status).toBe('passed')
  })
})

it("writes pass while any Node's Lease advances, whatever time it shows", async () => {
  const { serve, context } = createHealthHost()
  const check = createWritesCheck()
  const at = async (now: number, renewTime: string, upSince = 0) => {
    serve(`${LEASES}/kube-node-lease/leases`, { items: [{ spec: { renewTime } }] })
    const { reason, status } = await check(await context({ now, upSince }))
    return reason ?? status
  }
  serve(`${LEASES}/kube-node-lease/leases/node-1`, { spec: { renewTime: '2001-01-01T00:00:00Z' } })
  expect(await at(0, '1999')).toBe('CheckPending')
  expect(await at(15_000, '1998')).toBe('passed')
  expect(await at(30_000, '1998')).toBe('passed')
  expect(await at(45_000, '1998')).toBe('WritesStalled')
  expect(await at(90_000, '1998', 90_000)).toBe('CheckPending')
})

it.each([
  [403, 'pods "x" is forbidden: violates PodSecurity "restricted:latest"', undefined],
  [403, 'pods "x" is forbidden: exceeded quota: pods', undefined],
  [500, 'admission webhook "policy.example" denied the request: no', undefined],
  [400, 'admission webhook "old.example" does not support dry run', undefined],
  [
    500,
    'Internal error occurred: failed calling webhook "dead.example": connection refused',
    'WebhookFailing',
  ],
  [
    403,
    'error looking up service account default/default: serviceaccount "default" not found',
    'ServiceAccountMissing',
  ],
  [504, 'Timeout: request did not complete within the allotted timeout', 'AdmissionFailing'],
])('a dry-run pod that gets %d "%s" gives %s', async (status, message, reason) => {
  const { serve, context } = createHealthHost()
  serve('https://127.0.0.1:6443/api/v1/namespaces/default/pods?dryRun=All', { message }, status)
  expect((await createAdmissionCheck()(await context())).reason).toBe(reason)
})

it('a dead webhook for another kind than pods is found within four rounds, and stays reported', async () => {
  const { serve, context } = createHealthHost()
  const check = createAdmissionCheck()
  const round = async () => (await check(await context())).subject
  const SECRETS = '/api/v1/namespaces/default/secrets'
  serve(
    '/apis/apps/v1/namespaces/default/deployments',
    { message: 'admission webhook "a" denied the request' },
    500,
  )
  serve(SECRETS, { message: 'failed calling webhook "dead.example": refused' }, 500)
  expect([await round(), await round(), await round()]).toEqual([undefined, undefined, undefined])
  expect([await round(), await round()]).toEqual(['dead.example (for Secrets)', 'dead.example (for Secrets)'])
  serve(SECRETS, {}, 201)
  expect(await round()).toBeUndefined()
})

describe('schedulable Nodes', () => {
  const node = (spec: object, labels = {}) => ({ metadata: { name: 'node-1', labels }, spec })
  const tainted = (key: string, effect = 'NoSchedule') => node({ taints: [{ key, effect }] })
  const cordoned = node({ unschedulable: true })

  it.each([
    ['all are cordoned', [cordoned, cordoned], 'AllNodesCordoned'],
    ['all are tainted by hand or cordoned', [tainted('mine'), tainted('mine'), cordoned], 'AllNodesTainted'],
    ['one is open', [cordoned, node({})], undefined],
    ['Drover drains the only one', [node({ unschedulable: true }, { [DRAINED_LABEL]: '' })], undefined],
    ['the taint is from the spec', [tainted('spec')], undefined],
    ['the taint is from Kubernetes', [tainted('node.kubernetes.io/not-ready')], undefined],
    ['the taint is a preference', [tainted('mine', 'PreferNoSchedule')], undefined],
    ['all of a larger cluster are cordoned', Array.from({ length: 7 }, () => cordoned), 'AllNodesCordoned'],
  ])('when %s', async (_title, items, reason) => {
    const { serve, context } = createHealthHost()
    serve('/api/v1/nodes/node-1', items[0])
    serve('/api/v1/nodes', { items })
    const settings = { 'node-taint': ['spec=x:NoSchedule'] }
    expect((await createAdmissionCheck()(await context({ settings }))).reason).toBe(reason)
  })
})

describe('components', () => {
  const createComponentsCheck = (): K3sCheck => {
    const check = createAllChecks()
    return async (context) => worstOf(await check(context))
  }
  const COREDNS = '/apis/apps/v1/namespaces/kube-system/deployments/coredns'
  const settings = { disable: ['metrics-server', 'local-storage'], 'disable-helm-controller': ['true'] }
  const waiting = (reason: string, message: string, lastState = {}) => ({
    containerStatuses: [{ ready: false, state: { waiting: { reason, message } }, lastState }],
  })

  it('a missing Deployment fails unless it is disabled or skipped', async () => {
    const { write, context } = createHealthHost()
    const check = async () => createComponentsCheck()(await context({ settings }))
    expect(await check()).toMatchObject({ reason: 'ComponentMissing', subject: 'coredns' })
    write(`${K3S_LAYOUT.data}/server/manifests/coredns.yaml.skip`, '')
    expect((await check()).status).toBe('passed')
  })

  it.each([
    ['ComponentScaledToZero', undefined, 0, {}],
    [
      'ImagePullFailing',
      'ImagePullBackOff: dns:1: no',
      1,
      waiting('ErrImagePull', 'failed to pull "dns:1": no'),
    ],
    [
      'ImagePullFailing',
      'ImagePullBackOff: dns:1: no',
      1,
      waiting('ImagePullBackOff', 'Back-off "dns:1": ErrImagePull: failed to pull "dns:1": no'),
    ],
    ['ImagePullFailing', 'ImagePullBackOff: dns:1', 1, waiting('ImagePullBackOff', 'Back-off "dns:1"')],
    [
      'ImagePullRateLimited',
      'ImagePullBackOff: dns:1: unexpected status: 429 Too Many Requests',
      1,
      waiting('ErrImagePull', 'failed to pull "dns:1": unexpected status: 429 Too Many Requests'),
    ],
    [
      'ComponentUnavailable',
      'CrashLoopBackOff: its container exits with OOMKilled',
      1,
      waiting('CrashLoopBackOff', 'back-off 10s', { terminated: { reason: 'OOMKilled' } }),
    ],
    [
      'ComponentUnavailable',
      'it has no host: taints',
      1,
      { conditions: [{ type: 'PodScheduled', status: 'False', message: 'taints' }] },
    ],
  ] as const)(
    'an unavailable Deployment gives %s with %s',
    async (...[reason, evidence, replicas, status]) => {
      const { serve, context } = createHealthHost()
      serve(COREDNS, { spec: { replicas }, status: {} })
      serve('/api/v1/namespaces/kube-system/pods', { items: [{ status }] })
      const result = await createComponentsCheck()(await context({ settings }))
      expect([result.reason, result.evidence]).toEqual([reason, evidence])
    },
  )

  it("a leader's Lease that isn't renewed fails only on etcd", async () => {
    const { write, serve, context } = createHealthHost()
    const check = createComponentsCheck()
    const at = async (now: number) => (await check(await context({ settings, now }))).subject
    serve(COREDNS, { status: { availableReplicas: 1 } })
    serve(`${LEASES}/kube-system/leases/kube-scheduler`, { spec: { renewTime: 'old' } })
    expect([await at(0), await at(60_000)]).toEqual([undefined, undefined])
    write(`${DATASTORE_PATHS.member}/snap`, '')
    expect([await at(60_000), await at(120_000)]).toEqual([undefined, 'kube-scheduler'])
  })

  it('a disabled scheduler fails unless its Lease is renewed or the spec disables it', async () => {
    const { write, serve, context } = createHealthHost()
    const check = createComponentsCheck()
    const disabled = { ...settings, 'disable-scheduler': ['true'] }
    const at = async (now: number) => (await check(await context({ settings: disabled, now }))).reason
    serve(COREDNS, { status: { availableReplicas: 1 } })
    expect([await at(0), await at(60_000)]).toEqual([undefined, 'ControllerDisabled'])
    serve(`${LEASES}/kube-system/leases/kube-scheduler`, { spec: { renewTime: 'new' } })
    expect(await at(75_000)).toBeUndefined()
    write(K3S_LAYOUT.dropIn, 'disable-scheduler: true\n')
    expect(await at(200_000)).toBeUndefined()
  })

  it("the metrics API isn't a fault of its own while metrics-server has no ready pod", async () => {
    const { serve, context } = createHealthHost()
    const conditions = [{ type: 'Available', status: 'False' }]
    serve('/apis/apiregistration.k8s.io/v1/apiservices', {
      items: [{ metadata: { name: 'v1beta1.metrics.k8s.io' }, status: { conditions } }],
    })
    const reasonsWith = async (availableReplicas: number) => {
      serve(COREDNS.replace('coredns', 'metrics-server'), { status: { availableReplicas } })
      return (await createAllChecks()(await context())).map(({ reason }) => reason)
    }
    expect(await reasonsWith(0)).not.toContain('APIServiceUnavailable')
    expect(await reasonsWith(1)).toContain('APIServiceUnavailable')
  })

  it('an unavailable aggregated API is named', async () => {
    const { serve, context } = createHealthHost()
    serve(COREDNS, { status: { availableReplicas: 1 } })
    serve('/apis/apiregistration.k8s.io/v1/apiservices', {
      items: [
        { metadata: { name: 'v1.x' }, status: { conditions: [{ type: 'Available', status: 'False' }] } },
      ],
    })
    expect((await createComponentsCheck()(await context({ settings }))).subject).toBe('v1.x')
  })
})
