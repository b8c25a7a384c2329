import { gzipSync } from 'node:zlib'
import { objectAt } from '@drover/test/kit/k3s-double/src/api/kube-object.ts'
import {
  deploymentOf,
  openCluster,
  PATHS,
  podOf,
  SYSTEM,
} from '@drover/test/kit/resident/failover-cluster.ts'
import { expect, it } from 'vitest'
import { chartSettingsFor } from '../core/failover/helm-sharing.ts'
import { createChartsCheck } from '../health/checks/packaged-charts.ts'
import { helmJobPath, revisionsPath } from '../host/read/addons/helm.ts'

const RELEASE = { namespace: 'kube-system', name: 'traefik' }
const CHART = `/apis/helm.cattle.io/v1${SYSTEM}/helmcharts/traefik`
const RECORD = `/api/v1${SYSTEM}/secrets/traefik.v2`
const REPLICAS = { 'deployment.replicas': 3 }

const openWithRelease = (status: string, description = '', job = 'Complete') => {
  const cluster = openCluster()
  const metadata = { ...RELEASE, name: 'traefik.v2', labels: { status, version: '2' } }
  Object.assign(cluster.objects, {
    [CHART]: { metadata: { resourceVersion: '1' }, spec: { set: {} } },
    [helmJobPath(RELEASE)]: { metadata: RELEASE, status: { conditions: [{ type: job, status: 'True' }] } },
    [revisionsPath(RELEASE, 'status!=superseded')]: { rows: [{ object: { metadata } }] },
    [RECORD]: { data: { release: btoa(gzipSync(JSON.stringify({ description })).toString('base64')) } },
  })
  cluster.edit(PATHS.traefik, {
    metadata: {
      annotations: { 'drover/replicas': '3' },
      managedFields: [{ manager: 'helm' }, { manager: 'unknown' }],
    },
    spec: { replicas: 3 },
  })
  const settings = async () => (await cluster.spread(), objectAt(cluster.objects[CHART], 'spec', 'set'))
  return { ...cluster, settings }
}

it("Drover owns no field of Traefik, and its chart gets the replicas until the user's values name them", async () => {
  const { settings, objects } = openWithRelease('deployed')
  expect(await settings()).toMatchObject(REPLICAS)
  expect(objects[PATHS.traefik]).toMatchObject({ metadata: { managedFields: [{ manager: 'helm' }] } })
  objects[PATHS.chartConfig] = { spec: { valuesContent: 'deployment: { replicas: 2 }' } }
  expect(await settings()).toEqual({})
})

it("doesn't interrupt Helm's job", async () => {
  expect(await openWithRelease('deployed', '', 'Running').settings()).toEqual({})
})

it("doesn't interrupt a user's own `helm upgrade`", async () => {
  expect(await openWithRelease('pending-upgrade').settings()).toEqual({})
})

it("repeats an upgrade that failed over Drover's replicas", async () => {
  const { settings, objects } = openWithRelease(
    'failed',
    'conflict with "unknown" using apps/v1: .spec.replicas',
  )
  expect(await settings()).toMatchObject(REPLICAS)
  expect(objects).not.toHaveProperty([RECORD])
})

it('leaves a release that failed for another reason, and reports it', async () => {
  const { settings, objects, host } = openWithRelease('failed', 'Service "traefik" is invalid')
  expect(await settings()).toEqual({})
  expect(objects).toHaveProperty([RECORD])
  const files = { list: async () => ['traefik-40.1.3+up40.1.0.tgz'] }
  expect(await createChartsCheck()({ host: { ...host, files } })).toMatchObject({
    reason: 'HelmReleaseFailed',
    evidence: 'Helm: Service "traefik" is invalid',
  })
})

it('a stopping Traefik keeps accepting requests, unless the user has configured its stop', async () => {
  const { settings, objects } = openWithRelease('deployed')
  expect(await settings()).toHaveProperty(['ports.web.transport.lifeCycle.requestAcceptGraceTimeout'])
  objects[PATHS.chartConfig] = { spec: { valuesContent: 'deployment: { lifecycle: { preStop: {} } }' } }
  expect(await settings()).toEqual(REPLICAS)
})

it('repeats a job that has skipped its upgrade, and no other', async () => {
  const { settings, objects, edit } = openWithRelease('deployed')
  const pod = `/api/v1${SYSTEM}/pods/helm`
  const keepsJobAfter = async (message: string) => {
    edit(pod, { status: { containerStatuses: [{ state: { terminated: { message } } }] } })
    await settings()
    return helmJobPath(RELEASE) in objects
  }
  await settings()
  objects[pod] = podOf('helm')
  expect(await keepsJobAfter('Upgrading helm chart')).toBe(true)
  expect(await keepsJobAfter('Current release revision 3 does not match expected revision 2')).toBe(false)
})

it.each([
  ['repeats an interrupted upgrade', 'pending-upgrade', false],
  ["doesn't repeat a failed upgrade, which would uninstall Traefik,", 'failed', true],
  ["doesn't repeat an interrupted rollback, which would uninstall Traefik,", 'pending-rollback', true],
])("%s after k3s's retry has skipped it", async (_, status, keepsJob) => {
  const { settings, objects, edit } = openWithRelease(status, 'Preparing upgrade')
  const pod = `/api/v1${SYSTEM}/pods/helm`
  const message = 'Current release revision 2 does not match expected revision 1'
  edit(CHART, { spec: { set: chartSettingsFor('3', '') } })
  objects[pod] = podOf('helm')
  edit(pod, { status: { containerStatuses: [{ state: { terminated: { message } } }] } })
  await settings()
  expect(helmJobPath(RELEASE) in objects).toBe(keepsJob)
  expect(objects).toHaveProperty([RECORD])
})

const openBeforeRelease = (job = 'Running') => {
  const cluster = openWithRelease('deployed', '', job)
  cluster.objects[revisionsPath(RELEASE, 'status!=superseded')] = { rows: [] }
  Reflect.deleteProperty(cluster.objects, PATHS.traefik)
  return cluster
}

it("Traefik's first installation gets Drover's settings, so that its pods aren't replaced", async () => {
  const { settings, objects, state } = openBeforeRelease()
  const first = await settings()
  expect(first).toEqual(chartSettingsFor('1', ''))
  expect(state.changes.at(-1)?.path).toMatch(/pods\?labelSelector=controller-uid.*&gracePeriodSeconds=0$/)
  const { env, topologySpreadConstraints } = objectAt(objects[CHART], 'spec', 'values')
  objects[PATHS.traefik] = deploymentOf('traefik', { containers: [{ env }], topologySpreadConstraints })
  await settings()
  const patches = state.changes.filter(({ path }) => path === PATHS.traefik)
  expect(patches.map(({ body }) => objectAt(body, 'spec'))).toEqual([{ replicas: 3 }])
})

it('a Traefik that starts on a single Node keeps the settings of its first installation', async () => {
  const { settings, objects, edit } = openWithRelease('deployed')
  for (const name of ['two', 'three']) Reflect.deleteProperty(objects, `/api/v1/nodes/${name}`)
  objects[PATHS.traefik] = { ...deploymentOf('traefik'), status: { readyReplicas: 1 } }
  edit(CHART, { spec: { set: chartSettingsFor('1', '') } })
  await settings()
  expect(await settings()).toEqual(chartSettingsFor('1', ''))
})

it("a first installation is left alone if it has the user's values, has begun, or was undone by hand", async () => {
  const configured = openBeforeRelease()
  configured.objects[PATHS.chartConfig] = { spec: { valuesContent: 'deployment: { replicas: 5 }' } }
  const begun = openWithRelease('pending-install', '', 'Running')
  Reflect.deleteProperty(begun.objects, PATHS.traefik)
  for (const { settings } of [configured, begun, openBeforeRelease('Complete')])
    expect(await settings()).toEqual({})
})

it("Drover's settings go if the user's values arrive before the installation, or make it a DaemonSet", async () => {
  const waiting = openBeforeRelease()
  await waiting.settings()
  const installed = openWithRelease('deployed')
  await installed.settings()
  Reflect.deleteProperty(installed.objects, PATHS.traefik)
  for (const { settings, objects } of [waiting, installed]) {
    objects[PATHS.chartConfig] = { spec: { valuesContent: 'deployment: { kind: DaemonSet }' } }
    expect(await settings()).toEqual({})
  }
  expect(waiting.objects[CHART]).not.toHaveProperty('spec.values')
})
