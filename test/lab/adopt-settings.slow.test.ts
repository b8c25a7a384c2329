import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { K3S_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { installUpstreamK3s, unitInvocationOf } from './drover/upstream-install.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const K3S = '/etc/rancher/k3s'
const PASSWORD = 'pull: "it" #now'
const S3_KEY = 'key-of-the-bucket'
const POLICY =
  'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules:\n  - level: Metadata\n    resources: [{ resources: [configmaps] }]\n'
const KUBELET_DROP_IN = '/var/lib/rancher/k3s/agent/etc/kubelet.conf.d/50-logs.conf'
const REGISTRIES = { configs: { 'registry.lab.test': { auth: { username: 'lab', password: PASSWORD } } } }

const SETTINGS = {
  disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'],
  'cluster-domain': 'lab.internal',
  'service-node-port-range': '1-32767',
  'etcd-expose-metrics': true,
  'etcd-arg': ['quota-backend-bytes=4294967296', 'auto-compaction-retention=1h'],
  // Without `etcd-s3`, k3s contacts no bucket.
  'etcd-s3-secret-key': S3_KEY,
  'etcd-snapshot-compress': true,
  'kube-apiserver-arg': [
    `--audit-policy-file=${K3S}/audit.yaml`,
    'audit-log-path=/var/log/k3s-audit.log',
    'service-account-issuer=https://id.lab.test',
  ],
  'kube-controller-manager-arg': ['bind-address=0.0.0.0', 'node-cidr-mask-size-ipv4=23'],
  'kube-proxy-arg': ['metrics-bind-address=0.0.0.0'],
  'kubelet-arg': [
    'max-pods=77',
    'eviction-soft=memory.available<50Mi',
    'eviction-soft-grace-period=memory.available=1m',
  ],
}

/** The flags that every host has its own value for, and those that Drover adds. */
const OWN_FLAGS =
  /^(?:advertise-address|(?:agent-)?token-file|cluster-(?:init|cidr)|etcd-disable-snapshots|flannel-iface|node-(?:ip|name)|server|service-cidr|tls-san)(?: |$)|^etcd-arg (?:heartbeat|election)/

describe.skipIf(skipOrFail())('adopting a server with unusual settings', () => {
  let site: Site
  beforeAll(async () => {
    site = await openSite({ name: 'adopt-settings', hosts: { one: null, two: null } })
  })
  afterAll(() => site.close())

  /** The flags that a Node's k3s was started with, as it records them. */
  const flagsOf = async (node: string): Promise<readonly string[]> => {
    const json = await site.lab.host('one').must(`k3s kubectl get node ${node} -o json`)
    const { annotations } = (JSON.parse(json) as { metadata: { annotations: Record<string, string> } })
      .metadata
    const args = (JSON.parse(annotations['k3s.io/node-args'] ?? '') as string[]).slice(1).join('\n')
    const flags = args
      .replaceAll(/(-arg\n)--([^\n=]+)[\n=]/g, '$1$2=')
      .split(/^--/m)
      .map((flag) =>
        flag
          .trim()
          .replace('\n', ' ')
          .replace(/ 0644$/, ' 644'),
      )
    const mode = Object.entries(
      JSON.parse(annotations['k3s.io/node-env'] ?? '{}') as Record<string, string>,
    ).flatMap(([name, value]) => (name === 'K3S_KUBECONFIG_MODE' ? [`write-kubeconfig-mode ${value}`] : []))
    return [...flags, ...mode].filter((flag) => flag !== '' && !OWN_FLAGS.test(flag)).toSorted()
  }

  const install = async (one: Host): Promise<void> => {
    await one.writeFile(`${K3S}/audit.yaml`, POLICY)
    await one.writeFile(`${K3S}/registries.yaml`, stringify(REGISTRIES))
    await one.writeFile(
      KUBELET_DROP_IN,
      'apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\ncontainerLogMaxFiles: 3\n',
    )
    await installUpstreamK3s(one, site.k3s, {
      role: 'server',
      flags: ['--cluster-init'],
      env: { K3S_KUBECONFIG_MODE: '644' },
      config: stringify(SETTINGS),
    })
    await until('the Node', async () => ((await flagsOf('one').catch(() => [])).length > 0 ? true : null), {
      limitMs: 300_000,
      everyMs: 2000,
    })
  }

  const expectSameEffects = async (host: Host): Promise<void> => {
    expect(await host.readFile(`${K3S}/audit.yaml`)).toBe(POLICY)
    expect(parse(await host.readFile(`${K3S}/registries.yaml`))).toEqual(REGISTRIES)
    expect(await host.readFile(KUBELET_DROP_IN)).toContain('containerLogMaxFiles')
    expect(await host.must(`cat ${K3S_LAYOUT.dropIns}/*`)).toContain(S3_KEY)
    expect((await host.sh(`test -e ${K3S_LAYOUT.adopted}`)).code).toBe(1)
    if (!site.k3s.isReal) return
    await host.must('k3s kubectl get configmaps')
    expect(await host.must('head -c 2000 /var/log/k3s-audit.log')).toContain('configmaps')
    expect(await host.readFile('/var/lib/rancher/k3s/server/db/etcd/config')).toContain(
      'quota-backend-bytes: 4294967296',
    )
    expect(await host.readFile('/var/lib/rancher/k3s/agent/etc/containerd/config.toml')).toContain(
      'registry.lab.test',
    )
  }

  test('the spec gets every setting and file, so a new server runs like the old one', async () => {
    const one = site.lab.host('one')
    const two = site.lab.host('two')
    await install(one)
    await Promise.all([one, two].map((host) => site.join(host)))
    await Promise.all(['one', 'two'].map((name) => site.inventory(name)))
    const started = await unitInvocationOf(one, 'k3s')
    const original = await flagsOf('one')

    const file = join(site.adminDir, 'home.yaml')
    const output = await site.must(['adopt', 'home', '--from', 'one', '-f', file, '--yes', '--wait'], {
      timeoutMs: 300_000,
    })
    const spec = readFileSync(file, 'utf8')
    const host = await site.must(['get', 'host', 'one', '-o', 'json'])
    for (const secret of ['#now', S3_KEY]) expect(`${output}${spec}${host}`).not.toContain(secret)
    expect(readFileSync(join(site.adminDir, 'home-files/audit.yaml'), 'utf8')).toBe(POLICY)
    expect((await site.drover(['apply', '-f', file])).stdout).toContain('Nothing to do')

    writeFileSync(
      file,
      spec.replace('names: [one]', 'names: [one, two]\n  accept: { even: the lab is small }'),
    )
    await site.must(['apply', '-f', file, '--yes', '--wait'], { timeoutMs: 900_000 })
    expect(await unitInvocationOf(one, 'k3s')).toBe(started)
    expect(await flagsOf('two')).toEqual(original)
    await expectSameEffects(two)

    await one.must('systemctl restart k3s', { timeoutMs: 300_000 })
    await until(
      'k3s to record its start',
      async () =>
        (await one.sh('k3s kubectl get node one -o json')).stdout.includes('drover-server-token')
          ? true
          : null,
      { limitMs: 300_000, everyMs: 2000 },
    )
    expect(await flagsOf('one')).toEqual(original)
    await expectSameEffects(one)
  })
})
