import { K3S_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { waitUntilHealthy } from './drover/health.ts'
import { kubectl } from './drover/pods.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const LONG_TIMEOUT = { timeoutMs: 900_000 }

const SPEC = `cluster: home
k3s: { version: VERSION }
servers: { names: [one] }
agents: { names: [two] }
options:
  disable: [coredns, local-storage, metrics-server, servicelb, traefik]
  bind-address: 0.0.0.0
  kubelet-arg: [--max-pods=60]
  not-in-k3s: true
serverOptions:
  write-kubeconfig: /srv/admin.yaml
  write-kubeconfig-mode: 0640
  write-kubeconfig-group: adm
  log: /var/log/k3s.log
  alsologtostderr: true
  kube-scheduler-arg: [bind-address=0.0.0.0]
  kube-apiserver-arg: [audit-log-path=/var/log/k3s-audit.log, audit-policy-file=/srv/audit.yaml]
nodes:
  two: { options: { kubelet-arg+: [max-pods=42], lb-server-port: 7444 } }
`

const AUDIT_POLICY =
  'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: Metadata, verbs: [create] }]\n'
const isReal = process.env['K3S_BIN'] !== undefined

describe.skipIf(skipOrFail() || !isReal)('k3s options on a real k3s (needs K3S_BIN)', () => {
  let site: Site
  let one: Host
  let two: Host
  const apply = (spec: string) =>
    site.drover(['apply', '-f', site.spec('home', spec), '--yes', '--wait'], LONG_TIMEOUT)
  const maxPodsOf = (node: string) =>
    kubectl(one, ['get', 'node', node, '-o', 'jsonpath={.status.capacity.pods}'])

  beforeAll(async () => {
    site = await openSite({ name: 'options', hosts: { one: 'server', two: 'node' } })
    one = site.lab.host('one')
    two = site.lab.host('two')
    await one.writeFile('/srv/audit.yaml', AUDIT_POLICY)
  }, 900_000)
  afterAll(() => site.close())

  test('reach k3s, for all hosts and for one', async () => {
    const { code, stdout, stderr } = await apply(SPEC)
    expect({ code, stdout, stderr }).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('not-in-k3s') as string,
    })
    await waitUntilHealthy(site)
    expect([await maxPodsOf('one'), await maxPodsOf('two')]).toEqual(['60', '42'])
    await kubectl(one, ['create', 'secret', 'generic', 'kept', '--from-literal=word=plain-in-the-datastore'])
    expect(await one.must('cat /var/log/k3s-audit.log')).toContain('"name":"kept"')
    expect(await one.must('stat -c "%a %G" /srv/admin.yaml')).toBe('640 adm\n')
    expect(await site.must(['kubeconfig', 'home'])).toContain('client-certificate-data')
  }, 900_000)

  test("that a host's policy denies are named in the plan", async () => {
    await two.must(`echo '{"version":1,"deny_options":["kubelet-arg:root-dir"]}' > /etc/drover/policy.json`)
    const file = site.spec('denied', SPEC.replace('max-pods=42', 'root-dir=/srv/kubelet'))
    await expect
      .poll(async () => (await site.drover(['plan', '-f', file])).stdout, { timeout: 60_000, interval: 2000 })
      .toMatch(/policy\s+of\s+two\s+denies\s+kubelet-arg:root-dir/)
    await two.must('rm /etc/drover/policy.json')
  })

  test.each([
    [
      'a flag that the API server lacks',
      'one',
      ['kube-apiserver-arg: [', 'kube-apiserver-arg: [no-such-flag=1, '],
    ],
    ['an option that a k3s agent lacks', 'two', ['lb-server-port', 'no-such-flag: 1, lb-server-port']],
  ] as const)(
    'that stop k3s are named and rolled back: %s',
    async (_what, name, [from, to]) => {
      const host = site.lab.host(name)
      const working = await host.readFile(K3S_LAYOUT.dropIn)
      const { code, stdout, stderr } = await apply(SPEC.replace(from, to))
      expect(`${stdout}${stderr}`).toMatch(
        /rejects\s+the\s+option\s+--no-such-flag[^]{0,600}rolled\s+this\s+host\s+back/,
      )
      expect(code).not.toBe(0)
      expect(await host.readFile(K3S_LAYOUT.dropIn)).toBe(working)
      expect(await apply(SPEC)).toMatchObject({ code: 0 })
    },
    900_000,
  )

  test('can turn on secrets-encryption, and a restore of an earlier snapshot turns it off', async () => {
    const secret = () => kubectl(one, ['get', 'secret', 'kept', '-o', 'jsonpath={.data.word}'])
    const word = await secret()
    expect(
      await apply(SPEC.replace('serverOptions:', 'serverOptions:\n  secrets-encryption: true')),
    ).toMatchObject({
      code: 0,
    })
    expect(await one.must('k3s secrets-encrypt status')).toMatch(/Status: Enabled[^]*reencrypt_finished/)
    expect(await secret()).toBe(word)
    const snapshot = 'before-secrets-encryption-1'
    await site.must(['restore', 'home', '--snapshot', snapshot, '--confirm', 'home', '--wait'], LONG_TIMEOUT)
    expect(await one.must('k3s secrets-encrypt status')).toContain('no configuration file found')
    expect(await secret()).toBe(word)
  }, 1_800_000)
})
