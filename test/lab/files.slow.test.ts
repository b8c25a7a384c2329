import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { kubectl } from './drover/pods.ts'
import {
  hasRegistryTools,
  type PrivateRegistry,
  REGISTRY_USER,
  startPrivateRegistry,
} from './drover/private-registry.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const IMAGES = process.env['K3S_IMAGES'] ?? ''
const canRun = IMAGES !== '' && hasRegistryTools()
if (!canRun)
  process.stdout.write(
    'files: skipped, because it needs a real k3s with K3S_IMAGES, docker-registry and skopeo\n',
  )

const POLICY = '/etc/rancher/k3s/audit.yaml'
const LOG = '/var/log/k3s-audit.log'
const PASSWORD = 'first: "#pass" $word'
const NEXT_PASSWORD = 'second-password'
const LONG = { timeoutMs: 900_000 }

const policyOf = (level: string): string => `apiVersion: audit.k8s.io/v1
kind: Policy
rules:
  - { level: ${level}, verbs: [create], resources: [{ group: "", resources: [configmaps] }] }
`

const specOf = (server: string, registry: string): string => `cluster: filed
k3s: { version: VERSION }
datastore: etcd
snapshots: false
servers: { names: [${server}], accept: { even: one replaces the other } }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
serverOptions:
  kube-apiserver-arg: [audit-policy-file=${POLICY}, audit-log-path=${LOG}]
files:
  - { path: ${POLICY}, from: audit.yaml, hosts: servers }
  - { path: /etc/rancher/k3s/registry-ca.crt, from: ca.crt }
  - path: /var/lib/rancher/k3s/agent/etc/kubelet.conf.d/50-pods.conf
    content: |
      apiVersion: kubelet.config.k8s.io/v1beta1
      kind: KubeletConfiguration
      maxPods: 77
registries:
  configs:
    "${registry}":
      auth:
        username: ${REGISTRY_USER}
        password: \${secret:registry}
      tls: { ca_file: /etc/rancher/k3s/registry-ca.crt }
`

describe.skipIf(skipOrFail() || !canRun)('files and a private registry', () => {
  let site: Site
  let registry: PrivateRegistry
  const apply = (server: string, ...args: readonly string[]) =>
    site.drover(['apply', '-f', site.spec('filed', specOf(server, registry.name)), ...args], LONG)
  const run = async (server: string): Promise<string> => {
    const { code, stdout, stderr } = await apply(server, '--yes', '--wait')
    return `exit ${String(code)}\n${stdout}${stderr}`
  }
  const setPassword = async (password: string): Promise<void> => {
    await registry.setPassword(password)
    await site.must(['secret', 'set', 'registry', '--cluster', 'filed'], { stdin: password })
  }
  const pull = (name: string) => site.lab.host(name).sh(`k3s crictl pull ${registry.name}/busybox:lab`)
  const expectAudited = async (name: string, object: string): Promise<void> => {
    const host = site.lab.host(name)
    await kubectl(host, ['create', 'configmap', object])
    await until('the audit event', async () => ((await host.readFile(LOG)).includes(object) ? true : null))
  }

  beforeAll(async () => {
    site = await openSite({ name: 'filed', hosts: { one: 'server', two: 'spare', images: null } })
    registry = await startPrivateRegistry(site, site.lab.host('images'))
    await setPassword(PASSWORD)
    await registry.push(join(IMAGES, 'busybox.tar'), 'busybox:lab', PASSWORD)
    site.spec('audit', policyOf('Metadata'))
  })
  afterAll(() => site.close())

  test('a new server runs with the audit policy and the drop-in, and pulls from the registry', async () => {
    expect(await run('one')).toMatch(/^exit 0/)
    await expectAudited('one', 'first-object')
    const path = 'jsonpath={.status.capacity.pods}'
    expect(await kubectl(site.lab.host('one'), ['get', 'node', 'one', '-o', path])).toBe('77')
    expect(await pull('one')).toMatchObject({ code: 0 })
    expect((await apply('one')).stdout).toContain('Nothing to do')
  })

  test('a broken policy is rolled back', async () => {
    site.spec('audit', policyOf('Everything'))
    expect(await run('one')).toMatch(/^exit [^0].*rolled this host back.*k3s is running again/s)
    expect(await site.lab.host('one').readFile(POLICY)).toBe(policyOf('Metadata'))
    await expectAudited('one', 'after-rollback')
    site.spec('audit', policyOf('Metadata'))
    expect(await run('one')).toMatch(/^exit 0/)
  })

  test('a new password reaches k3s with the next apply, and appears in no output', async () => {
    await setPassword(NEXT_PASSWORD)
    expect((await pull('one')).code).not.toBe(0)
    const output = await run('one')
    expect(await pull('one')).toMatchObject({ code: 0 })
    const described = await site.must(['describe', 'host', 'one', '-o', 'json'])
    expect(`${output}${described}`).not.toContain(NEXT_PASSWORD)
  })

  test('a policy that was edited by hand is written again', async () => {
    await site.lab.host('one').writeFile(POLICY, policyOf('None'))
    await until('the drift to be reported', async () =>
      (await apply('one', '-o', 'json')).stdout.includes('why.drift.files') ? true : null,
    )
    expect(await run('one')).toMatch(/^exit 0.*restart the k3s server/s)
    expect(await site.lab.host('one').readFile(POLICY)).toBe(policyOf('Metadata'))
    await expectAudited('one', 'after-repair')
  })

  test('the server that replaces it has the files, and the old one loses them', async () => {
    expect(await run('one, two')).toMatch(/^exit 0/)
    expect(await run('two')).toMatch(/^exit 0/)
    await expectAudited('two', 'on-the-new-server')
    expect(await pull('two')).toMatchObject({ code: 0 })
    expect((await site.lab.host('one').sh('ls /etc/rancher/k3s')).stdout).toBe('')
    const printed = site.spec('printed', await site.must(['get', 'spec', 'filed']))
    expect(await site.must(['apply', '-f', printed])).toContain('Nothing to do')
  })
})
