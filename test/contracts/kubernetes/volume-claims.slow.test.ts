// After `'volume.bind'` or `'volume.rebind'`, the user's own tools must still be able to apply their claim.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { HostWriter } from '@drover/agent'
import { STEPS } from '@drover/protocol'
import { describe, expect, it, onTestFinished } from 'vitest'
import { mountPodOf } from '../../../packages/agent/src/core/volumes/mount-pod.ts'
import { inspectClaims } from '../../../packages/agent/src/inventory/inspections/volumes.ts'
import { hideEarlierFolders } from '../../../packages/agent/src/steps/restore/hide-folders.ts'
import { type Claim, isReady, type Pod, type Volume } from '../../kit/kubernetes/objects.ts'
import { until } from '../../kit/kubernetes/until.ts'
import { STORAGE } from '../step/volume-cases.ts'
import { runTwice } from './run-twice.ts'
import {
  canRunVolumeSite,
  claimOf,
  CLAIMS,
  deploymentOf,
  PODS,
  podSpecOf,
  useKubernetesVolumeSite,
} from './volume-site.ts'

/** Returns the host with an API server that refuses its first three reads, as k3s does while it starts. */
const whileApiStarts = (host: HostWriter): HostWriter => {
  let reads = 0
  const refuse = () => ((reads += 1) > 3 ? null : { status: 503, body: '{"message":"apiserver not ready"}' })
  const kube: HostWriter['kube'] = {
    ...host.kube,
    get: async (...args) => refuse() ?? host.kube.get(...args),
    getAsAdmin: async (path) => refuse() ?? host.kube.getAsAdmin(path),
  }
  return { ...host, kube }
}

describe.runIf(canRunVolumeSite('claims'))('a claim that gets another volume', () => {
  const world = useKubernetesVolumeSite()
  const { site, run, deploy, placeOf } = world
  const fieldsOf = async (name: string) => {
    const { metadata, spec } = (await world.cluster.get<Claim>(`${CLAIMS}/${name}`)) as Claim
    const own = Object.entries(metadata.annotations ?? {}).filter(([key]) => !/^(?:pv|volume)\./.test(key))
    const managers = metadata.managedFields?.filter((entry) => !('subresource' in entry))
    return {
      labels: metadata.labels,
      own,
      finalizers: metadata.finalizers,
      managers,
      spec: { ...spec, volumeName: '' },
    }
  }

  const createChart = (options: readonly string[] = []) => {
    const folder = mkdtempSync(join(tmpdir(), 'drover-chart-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    mkdirSync(`${folder}/templates`)
    const labels = { 'helm.sh/chart': 'notes-{{ .Chart.Version }}' }
    writeFileSync(`${folder}/templates/claim.yaml`, JSON.stringify(claimOf('notes', {}, { labels })))
    return (version: string, replicas = 1) => {
      const workload = deploymentOf('notes', podSpecOf('notes', ['notes']), replicas)
      writeFileSync(`${folder}/templates/workload.yaml`, JSON.stringify(workload))
      writeFileSync(`${folder}/Chart.yaml`, `apiVersion: v2\nname: notes\nversion: ${version}\n`)
      return world.cluster.helm(['upgrade', '--install', 'notes', folder, ...options])
    }
  }

  it('starts no pod on one restored claim and one that is not, however slow each step is', async () => {
    const claims = ['index', 'pages']
    await deploy([...claims.map((name) => claimOf(name)), deploymentOf('wiki', podSpecOf('wiki', claims))])
    const writeBoth = async (text: string) => {
      for (const claim of claims) writeFileSync(`${(await placeOf(claim)).folder}/edition`, text)
    }
    await writeBoth('monday')
    await site.apply('volumeBackups: true')
    await run('volume backup home')
    await writeBoth('friday')
    const starts: string[] = []
    world.cluster.hooks.start = (_pod, folders) =>
      void starts.push(claims.map((claim) => readFileSync(`${folders[claim]}/edition`, 'utf8')).join(' '))
    onTestFinished(() => void Object.assign(world.cluster.hooks, { start: undefined }))
    site.before = ({ kind }) => kind === 'volume.bind' && delay(5000)
    await run('volume restore home --namespace default --yes --wait')
    expect([...new Set(starts)]).toEqual(['monday monday'])
  })

  it('is upgraded by Helm after a move, a restore, and the restore of the deleted claim', async () => {
    const upgradeTo = createChart()
    await deploy(() => upgradeTo('1.0.0'))
    writeFileSync(`${(await placeOf('notes')).folder}/rows`, 'saved')
    await site.apply('volumeBackups: true')
    await run('volume backup home')

    const before = await fieldsOf('notes')
    await run('volume move home default/notes --onto node-1 --yes --wait')
    expect([(await placeOf('notes')).node, await fieldsOf('notes')]).toEqual(['node-1', before])
    // The move has scaled the Deployment, so a new replica count must not conflict with Drover either.
    await upgradeTo('1.0.1', 2)

    await run('volume restore home default/notes --yes --wait')
    await upgradeTo('1.0.2')

    await run('volume backup home')
    const backedUp = await fieldsOf('notes')
    await world.cluster.kubectl('delete deployment,pvc notes')
    await run('volume restore home default/notes --yes --wait')
    expect(await fieldsOf('notes')).toEqual(backedUp)
    await upgradeTo('1.0.3')
    expect(readFileSync(`${(await placeOf('notes')).folder}/rows`, 'utf8')).toBe('saved')
  })

  it.each(['helm', 'client', 'server'])(
    'is created with its namespace, where %s then installs its application',
    async (tool) => {
      const namespace = `new-${tool}`
      const helm = {
        labels: { 'app.kubernetes.io/managed-by': 'Helm' },
        annotations: { 'meta.helm.sh/release-name': 'notes', 'meta.helm.sh/release-namespace': namespace },
      }
      const claim = {
        ...STEPS['volume.bind'].example.claim,
        namespace,
        name: 'notes',
        ...(tool === 'helm' && helm),
      }
      const target = { volume: namespace, storage: STORAGE }
      const { runStep } = world.cluster.hostOf('node-1')
      const folder = {
        ...target,
        claim: { namespace, name: 'notes' },
        empty: true,
        restic: undefined,
        snapshot: undefined,
      }
      expect(await runStep('volume.restore', folder)).toMatchObject({ type: 'DONE' })
      const binding = { ...target, claim, node: 'node-1', replaces: false, empty: false }
      expect(await runStep('volume.bind', binding)).toMatchObject({ type: 'DONE' })

      const manifests = [
        { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels: { team: 'shop' } } },
        claimOf('notes', {}, { namespace }),
      ]
      if (tool === 'helm') await createChart(['--namespace', namespace, '--create-namespace'])('1.0.0', 0)
      else await (tool === 'client' ? applyOnClient(manifests) : world.cluster.apply(manifests))
      expect(
        await world.cluster.get(`/api/v1/namespaces/${namespace}/persistentvolumeclaims/notes`),
      ).toMatchObject({
        spec: { volumeName: namespace },
        status: { phase: 'Bound' },
      })
    },
  )

  const handMadeVolume = (name: string) => {
    mkdirSync(`${world.cluster.hostOf('node-2').root}${STORAGE}/${name}`, { recursive: true })
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['node-2'] }]
    const spec = {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'manual',
      local: { path: `${STORAGE}/${name}` },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    }
    return { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name, labels: { disk: name } }, spec }
  }
  const applyOnClient = (items: readonly object[]) =>
    world.cluster.kubectl('apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))

  it('keeps its selector, finalizers and long annotations, so that its manifest still applies', async () => {
    const metadata = { annotations: { notes: 'x'.repeat(5000) }, finalizers: ['example.org/keep'] }
    const claim = claimOf(
      'media',
      { storageClassName: 'manual', selector: { matchLabels: { disk: 'a' } } },
      metadata,
    )
    const manifests = [handMadeVolume('a'), claim, deploymentOf('media', podSpecOf('media', ['media']))]
    await deploy(() => applyOnClient(manifests))
    await site.apply('')
    const before = await fieldsOf('media')
    expect(await run('volume move home default/media --yes --wait')).not.toContain('volumeName')
    expect(await fieldsOf('media')).toEqual(before)
    await applyOnClient(manifests)
  })

  it.each([
    ['server', (items: readonly object[]) => world.cluster.apply(items)],
    ['client', applyOnClient],
  ])("is applied on the %s's side with the volumeName that the plan has given", async (side, apply) => {
    const claimFor = (volumeName: string) => claimOf('media', { storageClassName: 'manual', volumeName })
    await deploy(() =>
      apply([handMadeVolume(side), claimFor(side), deploymentOf('media', podSpecOf('media', ['media']))]),
    )
    await site.apply('')
    const text = await run('volume move home default/media --yes --wait')
    const [, advised] = /set volumeName: (\S+) in that manifest/.exec(text) ?? []
    expect(advised).toBe((await placeOf('media')).volume)
    await apply([claimFor(advised)])
  })

  it("keeps what was added to a StatefulSet's claim, whoever creates it again", async () => {
    const { spec } = deploymentOf('db', { containers: podSpecOf('db', ['data']).containers })
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claimOf('data').spec }]
    const persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Delete' }
    const statefulSet = { ...spec, volumeClaimTemplates, persistentVolumeClaimRetentionPolicy }
    await deploy([
      { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec: statefulSet },
    ])
    await world.cluster.kubectl('label pvc data-db-0 backup=daily')
    await site.apply('volumeBackups: true')
    await run('volume backup home')
    const owners = () =>
      world.cluster.kubectl('get pvc data-db-0 -o jsonpath={.metadata.ownerReferences[*].name}')
    await until('the StatefulSet owns its claim', async () => (await owners()) === 'db')
    const before = await fieldsOf('data-db-0')
    await run('volume restore home default/data-db-0 --yes --wait')
    expect([await fieldsOf('data-db-0'), await owners()]).toEqual([before, 'db'])
  })

  it('has its pod scheduled again if that got another Node while the claim had no volume', async () => {
    await deploy([claimOf('rows'), deploymentOf('rows', podSpecOf('rows', ['rows']))])
    const server = world.cluster.hostOf('node-1')
    const path = `${STORAGE}/rows`
    mkdirSync(`${server.root}${path}`, { recursive: true })
    const pods = () => world.cluster.list<Pod>(PODS)
    // The scheduler makes this mistake within milliseconds, so the test makes it instead.
    const misplacePod = async () => {
      await until('a pod has no Node', async () => (await pods()).some(({ spec }) => !spec.nodeName))
      const { name } = (await pods()).find(({ spec }) => !spec.nodeName)?.metadata ?? {}
      await world.cluster.send('POST', `${PODS}/${String(name)}/binding`, {
        metadata: { name },
        target: { name: 'node-2' },
      })
    }
    const change: HostWriter['kube']['change'] = async (request) => {
      if (request.method === 'POST' && request.path === CLAIMS) await misplacePod()
      return server.host.kube.change(request)
    }
    const claim = { namespace: 'default', name: 'rows' }
    const bindings = [
      { claim, volume: 'rows', node: 'node-1', path, reclaimPolicy: 'Delete', isRestored: true },
    ]
    const host = { ...server.host, kube: { ...server.host.kube, change } }
    expect(await server.runStep('volume.rebind', { bindings }, { host })).toMatchObject({ type: 'DONE' })
    await until('the pod is ready', async () => (await pods()).some(isReady))
    expect((await pods()).map(({ spec }) => spec.nodeName)).toEqual(['node-1'])
  })

  it('gets a volume of its class through a pod that a restricted namespace admits', async () => {
    const { cluster } = world
    await cluster.kubectl('create namespace strict')
    await cluster.kubectl('label namespace strict pod-security.kubernetes.io/enforce=restricted')
    const { runStep } = cluster.hostOf('node-1')
    const claim = { ...STEPS['volume.bind'].example.claim, namespace: 'strict' }
    const params = { claim, volume: 'planned', node: 'node-2', exists: false }
    const pods = '/api/v1/namespaces/strict/pods'
    expect(
      await runStep('volume.mount', { ...params, claim: { ...claim, storageClass: 'gone' } }),
    ).toHaveProperty('message', expect.stringContaining('nothing creates volumes of the class gone'))
    await runTwice(cluster, [`${pods}/${mountPodOf(params).name}`], () => runStep('volume.mount', params))
    expect((await cluster.list<Pod>(pods)).map(({ spec }) => spec.nodeName)).toEqual(['node-2'])
    const mounted = { claim: { namespace: 'strict', name: claim.name }, volume: 'planned' }
    await runTwice(cluster, [], () => runStep('volume.unmount', mounted))
    const volumes = await cluster.list<Volume>(
      '/api/v1/persistentvolumes?labelSelector=drover.io/load=planned',
    )
    expect([await cluster.list(pods), volumes.map(({ status }) => status.phase)]).toEqual([[], ['Bound']])
  })

  it('gets its newer CSI volume again after a snapshot has brought back the older one', async () => {
    const { cluster } = world
    const VOLUMES = '/api/v1/persistentvolumes'
    const server = cluster.hostOf('node-1')
    const zone = { key: 'topology.kubernetes.io/zone', operator: 'In', values: ['a'] }
    const storageOf = (name: string) => ({
      csi: { driver: 'csi.example.com', volumeHandle: name, volumeAttributes: { pool: 'fast' } },
      mountOptions: ['noatime'],
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [zone] }] } },
    })
    const annotations = { 'pv.kubernetes.io/provisioned-by': 'csi.example.com' }
    const bindTo = async (name: string) => {
      const common = { accessModes: ['ReadWriteOnce'], storageClassName: 'csi' }
      const spec = { ...common, capacity: { storage: '1Gi' }, ...storageOf(name) }
      await cluster.send('POST', VOLUMES, { metadata: { name, annotations }, spec })
      await cluster.send('POST', CLAIMS, {
        metadata: { name: 'disk' },
        spec: { ...common, resources: { requests: { storage: '1Gi' } }, volumeName: name },
      })
      await until('the claim is bound', async () => (await read())?.name === name)
    }
    const claim = { namespace: 'default', name: 'disk' }
    const read = async () =>
      (await inspectClaims(server.host, { after: '', only: claim, sources: true })).claims[0]?.volume
    await bindTo('newer-disk')
    const source = (await read())?.source
    await cluster.kubectl('delete pvc disk')
    await cluster.kubectl('delete pv newer-disk')
    await bindTo('older-disk')

    const storage = `${server.root}${STORAGE}`
    mkdirSync(`${storage}/pvc-1_default_other`, { recursive: true })
    await hideEarlierFolders(server.host, { storage: [STORAGE], current: ['pvc-2_default_other'] })
    const bindings = [{ claim, volume: 'newer-disk', source, reclaimPolicy: 'Delete', isRestored: true }]
    expect(await server.runStep('volume.rebind', { bindings, uncovers: [STORAGE] })).toMatchObject({
      type: 'DONE',
    })
    expect(await read()).toMatchObject({ name: 'newer-disk', source })
    expect(await cluster.get(`${VOLUMES}/newer-disk`)).toMatchObject({
      metadata: { annotations },
      spec: storageOf('newer-disk'),
    })
    expect(await cluster.get(`${VOLUMES}/older-disk`)).toHaveProperty(
      'spec.persistentVolumeReclaimPolicy',
      'Retain',
    )
    expect(statSync(`${storage}/pvc-1_default_other`).isDirectory()).toBe(true)
  })

  it('gets its newer folder again after a snapshot has brought back the older one', async () => {
    const upgradeTo = createChart()
    await deploy(() => upgradeTo('2.0.0'))
    const older = await placeOf('notes')
    const path = `${STORAGE}/newer`
    mkdirSync(`${world.cluster.hostOf('node-1').root}${path}`, { recursive: true })
    const binding = { volume: 'newer', node: 'node-1', path, reclaimPolicy: 'Delete', isRestored: true }
    const bindings = [
      { ...binding, claim: { namespace: 'default', name: 'notes' } },
      { ...binding, claim: { namespace: 'default', name: 'not-in-snapshot' }, volume: 'other' },
    ]
    const server = world.cluster.hostOf('node-1')
    for (const host of [whileApiStarts(server.host), server.host])
      expect(await server.runStep('volume.rebind', { bindings }, { host })).toMatchObject({ type: 'DONE' })
    const policyOf = async (name: string) =>
      (await world.cluster.get<Volume>(`/api/v1/persistentvolumes/${name}`))?.spec
        .persistentVolumeReclaimPolicy
    expect(await placeOf('notes')).toMatchObject({ volume: 'newer', node: 'node-1' })
    expect(await Promise.all([older.volume, 'newer', 'other'].map(policyOf))).toEqual([
      'Retain',
      'Delete',
      undefined,
    ])
    await upgradeTo('2.0.1')
  })
})
