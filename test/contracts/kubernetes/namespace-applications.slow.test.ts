// Restores of namespaces with operators, Jobs, webhooks and cluster-wide objects. The API server and its
// controllers are real, and the operators and the load balancer are stand-ins.
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { interceptMutations } from '@drover/agent'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { withHostOverrides } from '../../kit/fake-host/override-host.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'
import { until } from '../../kit/kubernetes/until.ts'
import { jobOf, namespaceIn, objectOf, outcomesOf, serviceOf } from './namespace-site.ts'
import { claimOf, deploymentOf, podSpecOf } from './volume-site.ts'

const API = 'example.org/v1'
const RBAC = 'rbac.authorization.k8s.io'

const crdOf = (kind: string, group = 'example.org', metadata = {}) => {
  const plural = `${kind.toLowerCase()}s`
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  return objectOf('CustomResourceDefinition', `${plural}.${group}`, {
    apiVersion: 'apiextensions.k8s.io/v1',
    metadata,
    spec: { group, scope: 'Namespaced', names: { kind, plural }, versions },
  })
}
type Owner = { apiVersion: string; kind: string; metadata: { name: string; uid: string } }
const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }: Owner) => ({
  ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
})

/** Repeats a stand-in's work until the test ends. */
const keepDoing = (work: () => Promise<unknown>): void => {
  const stop = new AbortController()
  const loop = (async () => {
    while (!stop.signal.aborted) await delay(100, await work())
  })()
  onTestFinished(() => (stop.abort(), loop))
}

describe.skipIf(!hasKubernetes("the restore of namespaces' applications"))('namespace.restore', () => {
  let cluster: TestCluster
  let started: string[] = []
  beforeAll(async () => {
    cluster = await startCluster(['one'])
    await cluster.apply([crdOf('Store'), crdOf('Restore')])
    await cluster.kubectl('wait --for condition=Established crd --all')
    cluster.hooks.start = ({ metadata }) => void started.push(metadata.name)
  })
  afterEach(() => void (started = []))
  afterAll(() => cluster.stop())

  const createNamespace = async (name: string) => {
    await cluster.kubectl(`create namespace ${name}`)
    const site = namespaceIn(cluster, name)
    await until('the default account', () => cluster.get(site.path('serviceaccounts/default')))
    return site
  }

  /** Like many real ones, this operator starts nothing while its Secret belongs to nobody. */
  const startOperator = ({ path }: ReturnType<typeof namespaceIn>) =>
    keepDoing(async () => {
      const store = await cluster.get<Owner>(path('stores/main', `/apis/${API}`))
      if (store === null) return
      const metadata = ownedBy(store)
      await cluster.send(
        'POST',
        path('secrets'),
        objectOf('Secret', 'login', { metadata, stringData: { password: randomUUID() } }),
      )
      const secret = await cluster.get<{ metadata: Partial<ReturnType<typeof ownedBy>> }>(
        path('secrets/login'),
      )
      if (secret?.metadata.ownerReferences?.[0].uid !== store.metadata.uid) return
      await cluster.send('POST', path('jobs', '/apis/batch/v1'), jobOf('init', {}, metadata))
      await cluster.send(
        'POST',
        path('pods'),
        objectOf('Pod', 'main', { metadata, spec: podSpecOf('main', []) }),
      )
    })

  const loseStore = async (name: string) => {
    const site = await createNamespace(name)
    startOperator(site)
    await site.apply([objectOf('Store', 'main', { apiVersion: API })])
    await until('its Job', () => cluster.get(site.path('jobs/init', '/apis/batch/v1')))
    await site.endJob('init', 'Succeeded')
    await site.kubectl('wait --for condition=Ready pod/main')
    const password = await site.field('secret/login', '.data.password')
    const contents = await site.lose()
    started = []
    return { ...site, password, contents }
  }

  it("gives an operator its password and its finished Job back, and waits for the operator's pod", async () => {
    const orders = await loseStore('orders')
    await orders.plan(orders.contents)
    expect((await orders.restoreHastily(10)).differences).toEqual([])
    expect(started).toEqual(['main'])
    expect(await orders.field('secret/login', '.data.password')).toBe(orders.password)
    const uid = await orders.field('store/main', '.metadata.uid')
    expect(await orders.field('secret/login job/init', '.items[*].metadata.ownerReferences[0].uid')).toBe(
      `${uid} ${uid}`,
    )
  })

  it('creates no owner while its Secret is refused, and a second plan finishes the restore', async () => {
    const stock = await loseStore('stock')
    await cluster.kubectl('create namespace stock')
    await stock.kubectl('create quota full --hard count/secrets=0')
    await stock.plan(stock.contents)
    await expect(stock.restoreHastily(30)).rejects.toThrow(
      "Store main can't be created: it waits for its Secret login",
    )
    await stock.kubectl('delete quota full')
    expect(outcomesOf(await stock.plan(stock.contents))).toMatchObject({
      'Job init': 'finished',
      'Secret login': 'created',
    })
    expect((await stock.restoreHastily(10)).differences).toEqual([])
    expect(await stock.field('secret/login', '.data.password')).toBe(stock.password)
    expect(started).toEqual(['main'])
  })

  it("ties a claim that an interrupted restore has bound, and leaves an owner's other claims to it", async () => {
    const files = await createNamespace('files')
    await files.apply([objectOf('Store', 'main', { apiVersion: API })])
    const metadata = ownedBy(await cluster.get<Owner>(files.path('stores/main', `/apis/${API}`)))
    const scratch = { name: 'scratch', ephemeral: { volumeClaimTemplate: { spec: claimOf('scratch').spec } } }
    await files.apply([
      ...['data', 'replica'].map((name) => ({ ...claimOf(name), metadata: { name, ...metadata } })),
      objectOf('Pod', 'web', { spec: { ...podSpecOf('web', []), volumes: [scratch] } }),
    ])
    await until('the claim of the pod', () => cluster.get(files.path('persistentvolumeclaims/web-scratch')))
    const contents = await files.lose()
    await cluster.kubectl('create namespace files')
    const spec = {
      ...claimOf('data').spec,
      resources: undefined,
      capacity: { storage: '1Gi' },
      hostPath: { path: '/data' },
    }
    await files.apply([
      objectOf('PersistentVolume', 'filled', {
        metadata: { annotations: { 'drover.io/restore': 'complete' } },
        spec,
      }),
      { ...claimOf('data'), spec: { ...claimOf('data').spec, volumeName: 'filled' } },
    ])
    expect((await files.plan(contents)).claims.map(({ name }) => name)).toEqual(['data', 'replica'])
    await files.restoreHastily(10)
    expect(await files.field('pvc/data', '.metadata.ownerReferences[0].uid')).toBe(
      await files.field('store/main', '.metadata.uid'),
    )
    expect(await files.kubectl('get pvc -o name')).not.toContain('replica')
  })

  it('starts no Job, task or one-time pod although each request is interrupted, until the user asks', async () => {
    const books = await createNamespace('books')
    await books.apply([
      jobOf('done'),
      jobOf('broken', { backoffLimit: 0 }),
      jobOf('expired', { ttlSecondsAfterFinished: 5 }),
      jobOf('paying'),
      objectOf('Pod', 'once', { spec: podSpecOf('once', [], { restartPolicy: 'Never' }) }),
      objectOf('Restore', 'old', {
        apiVersion: API,
        status: { conditions: [{ type: 'Complete', status: 'True' }] },
      }),
    ])
    await books.endJob('done', 'Succeeded')
    await books.endJob('broken', 'Failed')
    await books.endJob('expired', 'Succeeded')
    const contents = await books.lose()
    started = []
    expect(outcomesOf(await books.plan(contents))).toMatchObject({
      'Job done': 'finished',
      'Job broken': 'finished',
      'Job paying': 'suspended',
      'Pod once': 'task',
      'Restore old': 'task',
    })
    const seen = new Set<string>()
    const host = interceptMutations(books.host, async (_name, what, go) => {
      const result = await go()
      if (seen.has(what)) return result
      seen.add(what)
      throw new Error('interrupted')
    })
    for (const pass of ['first', 'final'] as const)
      await until(`the ${pass} pass ends`, async () => (await books.run({ pass }, { host })).type === 'DONE')
    const { differences } = await books.restore()
    await books.kubectl('wait --for condition=Complete job/done')
    await books.kubectl('wait --for condition=Failed job/broken')
    await books.kubectl('wait --for condition=Suspended job/paying')
    expect(await books.kubectl('get pods,restores -o name')).toBe('')
    expect(differences.join('\n')).toMatch(
      /^Pod once stayed out.*\nRestore old stayed out.*\nJob paying is suspended.*$/,
    )

    const [, command = ''] = /To run it: kubectl (.*)/.exec(differences.join('\n')) ?? []
    await cluster.kubectl(command.replaceAll("'", ''))
    await until('the Job runs', async () => started.length > 0)
    expect(started).toEqual([expect.stringMatching(/^paying-/)])
    expect((await books.plan(contents, ['Restore/old'])).started).toEqual(['Restore/old'])
    await books.restore()
    expect(await books.kubectl('get restores -o name')).toContain('/old')
  })

  it("asks for a load balancer's address again, and names the old and the new one if that is refused", async () => {
    const dns = await createNamespace('dns')
    let next = 10
    keepDoing(async () => {
      for (const { metadata, spec, status } of await cluster.list(dns.path('services'))) {
        if (status.loadBalancer.ingress !== undefined) continue
        const ip = (metadata.name === 'kept' && spec.loadBalancerIP) || `192.0.2.${String((next += 1))}`
        await cluster.send('PATCH', dns.path(`services/${metadata.name}/status`), {
          status: { loadBalancer: { ingress: [{ ip }] } },
        })
      }
    })
    for (const name of ['kept', 'moved']) {
      await dns.apply([serviceOf(name, { type: 'LoadBalancer' })])
      await dns.kubectl(`wait --for jsonpath={.status.loadBalancer.ingress} service/${name}`)
    }
    await dns.plan(await dns.lose())
    expect((await dns.restore()).differences).toEqual([
      'Service moved has the load balancer address 192.0.2.13 instead of 192.0.2.12',
    ])
    expect(await dns.field('service/kept', '.status.loadBalancer.ingress[0].ip')).toBe('192.0.2.11')
  })

  it('restores the cluster-wide objects that the namespace needs, and leaves a live one as it is', async () => {
    const board = await createNamespace('board')
    const helm = {
      labels: { 'app.kubernetes.io/managed-by': 'Helm' },
      annotations: { 'meta.helm.sh/release-namespace': 'board' },
    }
    const rights = (name: string, resource: string) => [
      objectOf('ClusterRole', name, {
        apiVersion: `${RBAC}/v1`,
        rules: [{ apiGroups: [''], resources: [resource], verbs: ['list'] }],
      }),
      objectOf('ClusterRoleBinding', name, {
        apiVersion: `${RBAC}/v1`,
        roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name },
        subjects: [{ kind: 'ServiceAccount', name: 'default', namespace: name }],
      }),
    ]
    const priority = (name: string, value: number) =>
      objectOf('PriorityClass', name, { apiVersion: 'scheduling.k8s.io/v1', value })
    await cluster.apply([
      ...rights('board', 'nodes'),
      ...rights('other', 'secrets'),
      priority('urgent', 5),
      priority('low', 1),
    ])
    await cluster.apply([crdOf('Card', 'board.example.org', helm)])
    await cluster.apply([
      objectOf('Role', 'leader', {
        apiVersion: `${RBAC}/v1`,
        metadata: { ...helm, namespace: 'kube-system' },
      }),
    ])
    await cluster.kubectl('wait --for condition=Established crd --all')
    await board.apply([
      objectOf('Card', 'first', { apiVersion: 'board.example.org/v1' }),
      ...['urgent', 'low'].map((name) =>
        deploymentOf(name, podSpecOf(name, [], { priorityClassName: name })),
      ),
    ])
    await board.kubectl('wait --for condition=Available deployment --all')
    const contents = await board.lose()
    await cluster.kubectl('delete clusterrole,clusterrolebinding board other')
    await cluster.kubectl('delete priorityclass/urgent priorityclass/low crd/cards.board.example.org')
    await cluster.kubectl('-n kube-system delete role leader')
    await cluster.apply([priority('low', 2)])

    const outside = (await board.plan(contents)).groups.filter(({ outcome }) => outcome === 'outside')
    expect(outside.map(({ kind, names }) => `${kind} ${names.join()}`).toSorted()).toEqual([
      'ClusterRole board',
      'ClusterRoleBinding board',
      'CustomResourceDefinition cards.board.example.org',
      'PriorityClass urgent',
      'Role kube-system/leader',
    ])
    expect(outside.find(({ kind }) => kind === 'ClusterRoleBinding')?.notes).toEqual({
      board: 'gives ServiceAccount board/default the ClusterRole board, which allows list on nodes',
    })
    expect((await board.restore()).kinds).toMatchObject({ Card: 1, Deployment: 2, Role: 1 })
    expect(await cluster.kubectl('auth can-i list nodes --as system:serviceaccount:board:default')).toContain(
      'yes',
    )
    expect(await board.field('priorityclass/low', '.value')).toBe('2')
  })

  it("tries again what is refused or unanswered until the namespace's workload runs", async () => {
    const watch = await createNamespace('watch')
    await watch.apply([
      deploymentOf('hook', podSpecOf('hook', [])),
      objectOf('ConfigMap', 'slow'),
      objectOf('Store', 'rule', { apiVersion: API }),
    ])
    await watch.kubectl('wait --for condition=Available deployment/hook')
    await watch.plan(await watch.lose())
    started = []
    const change: typeof watch.host.kube.change = (request) => {
      if (started.length > 0) return watch.host.kube.change(request)
      if (request.path.endsWith('/configmaps')) return Promise.resolve(null)
      if (request.path.endsWith('/stores'))
        return Promise.resolve({ status: 500, body: '{"message":"failed calling webhook"}' })
      return watch.host.kube.change(request)
    }
    const host = withHostOverrides(watch.host, { kube: { change } })
    for (const pass of ['first', 'final'] as const)
      expect(await watch.run({ pass }, { host })).toMatchObject({ type: 'DONE' })
    expect(await watch.kubectl('get store/rule configmap/slow -o name')).toMatch(/rule\n.*slow/)
  })

  it('reads objects that are too large for one page', async () => {
    const large = await createNamespace('large')
    for (let at = 0; at < 12; at += 1)
      await cluster.change(
        'POST',
        large.path('configmaps'),
        objectOf('ConfigMap', `map-${String(at)}`, { data: { text: '–'.repeat(300_000) } }),
      )
    await large.plan(await large.lose())
    expect(await large.restore()).toMatchObject({ kinds: { ConfigMap: 12 }, differences: [] })
  })
})
