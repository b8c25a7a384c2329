import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ClusterResponse, ClusterResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const LIMIT = { timeoutMs: 900_000 }
const DATA = '/var/lib/rancher/k3s'

const BASE = `cluster: home
k3s: { version: VERSION, origin: cache }
servers: { names: [one] }
snapshots: false
options: { disable: [traefik, servicelb, metrics-server, local-storage, coredns] }
`

const web = (name: string): string => `apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      hostNetwork: true
      terminationGracePeriodSeconds: 1
      containers:
        - { name: web, image: "docker.io/library/busybox:lab", imagePullPolicy: Never, command: ["/bin/busybox", "sleep", "100000"] }
`

describe.skipIf(skipOrFail())('add-ons', () => {
  let site: Site
  let one: Host

  beforeAll(async () => {
    site = await openSite({ name: 'addons', hosts: { one: 'server' } })
    one = site.lab.host('one')
  })
  afterAll(() => site.close())

  const apply = async (addons: string): Promise<ClusterResponse['addons']> => {
    await site.must(['apply', '-f', site.spec('home', `${BASE}${addons}`), '--yes', '--wait'], LIMIT)
    const output = await site.must(['describe', 'cluster', 'home', '-o', 'json'])
    return ClusterResponseSchema.parse(JSON.parse(output)).addons
  }
  const names = async (what: string): Promise<readonly string[]> =>
    (await one.must(`k3s kubectl get ${what} -o name`))
      .split('\n')
      .flatMap((line) => line.split('/')[1] ?? [])

  test('`drover apply` installs an add-on, updates it, and removes it with all its resources', async () => {
    writeFileSync(join(site.adminDir, 'web.yaml'), web('first'))
    const apps = 'addons:\n  - { name: apps, manifest: web.yaml }\n'
    expect(await apply(apps)).toMatchObject([{ name: 'apps', applied: true, ready: true, said: null }])
    expect(await names('deployments')).toEqual(['first'])
    writeFileSync(join(site.adminDir, 'web.yaml'), web('second'))
    expect(await apply(apps)).toMatchObject([{ ready: true }])
    expect(await names('deployments')).toEqual(['second'])
    expect(await apply('')).toBeUndefined()
    expect([
      ...(await names('deployments')),
      ...(await names('addons.k3s.cattle.io -n kube-system')).filter((name) => name.includes('drover')),
      ...readdirSync(join(one.root, DATA, 'server/manifests')).filter((name) => name.includes('drover')),
    ]).toEqual([])
  })

  test('an add-on that is handed over keeps its objects, also after it has left the spec', async () => {
    const idOf = (): Promise<string> =>
      one.must('k3s kubectl get deployment second -o jsonpath={.metadata.uid}')
    await apply('addons:\n  - { name: apps, manifest: web.yaml }\n')
    const id = await idOf()
    expect(await apply('addons:\n  - { name: apps, managed: false }\n')).toMatchObject([{ managed: false }])
    expect(readdirSync(join(one.root, DATA, 'server/manifests'))).not.toContain('drover-apps.yaml')
    expect(await apply('')).toBeUndefined()
    expect(await names('deployments')).toEqual(['second'])
    expect(await idOf()).toBe(id)
  })
})
