// What a server's Drover agent reads about Longhorn and certificates, on a real API server. With LONGHORN_CRDS,
// the kinds are Longhorn's own.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createApplicationCheck } from '../../../packages/agent/src/health/applications/check-applications.ts'
import { ADMIN_IDENTITY } from '../../../packages/agent/src/host/kube.ts'
import { readObject } from '../../../packages/agent/src/host/read/kube-objects.ts'
import { inspectCluster } from '../../../packages/agent/src/inventory/inspections/index.ts'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { defineCustomResources } from '../../kit/kubernetes/custom-resources.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'
import { until } from '../../kit/kubernetes/until.ts'

const CRDS = process.env['LONGHORN_CRDS']
const LONGHORN = '/apis/longhorn.io/v1beta2/namespaces/longhorn-system'
const LONG_AGO = '2026-01-01T00:00:00Z'

describe.runIf(hasKubernetes('applications'))('applications on a real API server', () => {
  let cluster: TestCluster
  const inspect = (topic: string, params: object) => inspectCluster(cluster.hostOf('one').host, topic, params)
  const create = (kind: string, name: string, spec: object) =>
    cluster.change('POST', `${LONGHORN}/${kind.toLowerCase()}s`, {
      apiVersion: 'longhorn.io/v1beta2',
      kind,
      metadata: { name },
      spec,
    })
  const addReplica = (volumeName: string, nodeID: string, spec: object = { healthyAt: LONG_AGO }) =>
    create('Replica', `${volumeName}-${nodeID}`, { volumeName, nodeID, ...spec })
  const setStatus = (name: string, status: object) =>
    cluster.change('PATCH', `${LONGHORN}/volumes/${name}${CRDS === undefined ? '' : '/status'}`, {
      status: { ...status, kubernetesStatus: { namespace: 'shop', pvcName: name } },
    })
  const addVolume = async (name: string, status: object): Promise<void> => {
    await create('Volume', name, { numberOfReplicas: 2 })
    await setStatus(name, status)
  }

  /** Returns a function that checks at a time in seconds, and returns the fact. */
  const startCheck = () => {
    const { host } = cluster.hostOf('one')
    const api = {
      send: (path: `/${string}`, { accept = '' } = {}) => host.kube.get(ADMIN_IDENTITY, path, accept !== ''),
      get: (path: `/${string}`, schema: never) => readObject(host, path, schema),
    }
    const { check, read } = createApplicationCheck(() => undefined)
    return async (seconds: number) => {
      await check({ host, api, settings: {}, upSince: 0, now: seconds * 1000 } as never, false)
      return read() ?? []
    }
  }

  beforeAll(async () => {
    cluster = await startCluster()
    await cluster.kubectl('create namespace longhorn-system')
    if (CRDS === undefined) return defineCustomResources(cluster, ['Volume', 'Replica', 'Node'])
    // The file is a template of Longhorn's chart.
    await cluster.apply(readFileSync(CRDS, 'utf8').replaceAll(/\{\{.*\}\}/g, ''))
    await cluster.kubectl('wait crd --all --for condition=Established')
  }, 120_000)
  afterAll(() => cluster.stop())

  it('a faulted volume counts after a moment, a degraded one after a quarter of an hour', async () => {
    await addVolume('detached', { robustness: 'unknown' })
    await addVolume('photos', { robustness: 'faulted' })
    await addVolume('old', { robustness: 'degraded', lastDegradedAt: LONG_AGO })
    await addVolume('mail', { robustness: 'degraded', lastDegradedAt: new Date().toISOString() })
    const check = startCheck()
    const namesAt = async (seconds: number) =>
      (await check(seconds)).map(({ name, reason }) => `${name} ${reason}`).toSorted()
    expect(await namesAt(0)).toEqual([])
    expect(await namesAt(60)).toEqual(['old VolumeDegraded', 'photos VolumeFaulted'])
    await cluster.kubectl('-n longhorn-system label volumes.longhorn.io old drover.io/ignore-health=true')
    await setStatus('photos', { robustness: 'healthy' })
    expect(await namesAt(900)).toEqual(['mail VolumeDegraded'])
  })

  it('a rebuild holds the hosts of its volume, and one that becomes faulted is awaited', async () => {
    await addReplica('mail', 'one')
    await addReplica('old', 'one')
    expect(await inspect('node-workloads', { node: 'one' })).not.toHaveProperty('rebuilding')
    await addReplica('mail', 'two', {})
    const { rebuilding, ...before } = (await inspect('node-workloads', { node: 'one' })) as Record<
      string,
      unknown
    >
    expect(rebuilding).toEqual(['shop/mail'])
    await setStatus('mail', { robustness: 'faulted' })
    expect(
      await inspect('late-workloads', { node: 'one', before, hasRebooted: true, returns: true }),
    ).toEqual({
      workloads: [],
      volumes: [{ name: 'shop/mail', problem: 'is faulted' }],
    })
  })

  it('a restore endangers newer volumes, and those that have only newer replicas', async () => {
    const snapshotAt = Math.ceil(Date.now() / 1000) * 1000
    await until('the next second', async () => Date.now() > snapshotAt)
    await addVolume('new', { robustness: 'healthy' })
    await addReplica('photos', 'two')
    await addReplica('old', 'two')
    expect(await inspect('longhorn-risks', { snapshotAt })).toEqual({
      total: 5,
      faulted: { count: 1, names: ['shop/mail'] },
      newer: { count: 1, names: ['shop/new'] },
      rebuilt: { count: 1, names: ['shop/photos'] },
    })
  })

  it("a CRD's objects are counted, except those of k3s's Traefik", async () => {
    const name = 'middlewares.traefik.containo.us'
    await cluster.change('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name, annotations: { 'meta.helm.sh/release-name': 'traefik-crd' } },
      spec: {
        group: 'traefik.containo.us',
        scope: 'Namespaced',
        names: { plural: 'middlewares', kind: 'Middleware' },
        versions: [
          { name: 'v1alpha1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
        ],
      },
    })
    const path = '/apis/traefik.containo.us/v1alpha1/namespaces/default/middlewares'
    const { host } = cluster.hostOf('one')
    await until('the CRD', async () => (await host.kube.get(ADMIN_IDENTITY, path))?.status === 200)
    const own = { name: 'a-dashboard', labels: { 'app.kubernetes.io/instance': 'traefik-kube-system' } }
    for (const metadata of [own, { name: 'auth' }])
      await cluster.change('POST', path, {
        apiVersion: 'traefik.containo.us/v1alpha1',
        kind: 'Middleware',
        metadata,
      })
    expect(await inspect('crd-use', { names: ['tlsstores.traefik.containo.us', name] })).toEqual({
      crds: [{ name, release: 'traefik-crd', isKept: false, count: 1, first: 'default/auth' }],
    })
  })

  it("an Ingress's overdue certificate is reported without its key, and an unused one isn't", async () => {
    const { root } = cluster.hostOf('one')
    const issue = `openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout $0.key -subj /CN=a -addext subjectAltName=DNS:$0.example.org -out request.csr
openssl x509 -req -in request.csr -signkey $0.key -copy_extensions copy -days $1 -out $0.crt`
    for (const [name, days] of Object.entries({ fresh: '90', expired: '0', unused: '0' })) {
      execFileSync('sh', ['-c', issue, name, days], { cwd: root, stdio: 'ignore' })
      await cluster.kubectl(`create secret tls ${name} --cert ${root}/${name}.crt --key ${root}/${name}.key`)
      if (name !== 'unused')
        await cluster.kubectl(`create ingress ${name} --rule ${name}.example.org/=web:80,tls=${name}`)
    }
    const problems = (await startCheck()(0)).filter(({ kind }) => kind === 'Ingress')
    expect(problems).toMatchObject([
      {
        name: 'expired',
        evidence: expect.stringMatching(
          /^the one for expired.example.org expired on [\d :-]+ UTC$/,
        ) as string,
      },
    ])
  })
})
