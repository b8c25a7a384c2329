import { type ClusterSpec, K3sConfigSchema, renderK3sConfig } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { apiUrl } from '../../api-url.ts'
import { hostConfig } from './host-config.ts'

const hosts = [
  buildHost({ name: 'one' }),
  buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }),
]
const spec = buildSpec({
  servers: {
    names: ['one'],
    taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }],
  },
  agents: { select: { role: 'worker' }, labels: { tier: 'web', 'example.org/disk': 'ssd' } },
  apiEndpoint: 'k3s.example.org',
  tlsSans: ['203.0.113.7', '10.0.0.11'],
  options: { disable: ['traefik'], 'write-kubeconfig-mode': '600' },
})
const { input } = buildPlannerInput({ hosts, spec })

describe('hostConfig', () => {
  it("a server's k3s config has its addresses, CIDRs, TLS SANs, taints and token files", () => {
    expect(hostConfig(input, hostIdOf('one'))).toEqual({
      'advertise-address': '10.0.0.11',
      'agent-token-file': '/etc/rancher/k3s/drover-agent-token',
      'cluster-cidr': '10.42.0.0/16',
      disable: ['traefik'],
      'flannel-iface': 'eth0',
      'node-ip': '10.0.0.11',
      'node-name': 'one',
      'node-taint': ['node-role.kubernetes.io/control-plane=:NoSchedule'],
      'service-cidr': '10.43.0.0/16',
      'tls-san': ['k3s.example.org', '10.0.0.11', '203.0.113.7'],
      'token-file': '/etc/rancher/k3s/drover-server-token',
      'write-kubeconfig-mode': '0600',
    })
  })

  it("builds an agent's config without the server token", () => {
    expect(hostConfig(input, hostIdOf('two'))).toEqual({
      'flannel-iface': 'eth0',
      'node-ip': '10.0.0.12',
      'node-label': ['example.org/disk=ssd', 'tier=web'],
      'node-name': 'two',
      server: 'https://10.0.0.11:6443',
      'token-file': '/etc/rancher/k3s/drover-agent-token',
    })
  })

  it('generated k3s configs pass schema validation, and have no etcd settings on SQLite', () => {
    for (const name of ['one', 'two']) {
      const config = hostConfig(input, hostIdOf(name))
      expect(K3sConfigSchema.safeParse(config).success).toBe(true)
      expect(renderK3sConfig(config)).not.toMatch(/cluster-init|etcd/)
    }
  })

  it('gives only the first server cluster-init, with the same config for any number of servers', () => {
    const three = ['one', 'two', 'three'].map((name, index) =>
      buildHost({ name, ip: `10.0.0.${String(11 + index)}` }),
    )
    const configsOf = (names: readonly string[]) => {
      const { input: large } = buildPlannerInput({
        hosts: three,
        spec: buildSpec({ datastore: 'etcd', servers: { names: [...names] } }),
      })
      return names.map((name) =>
        hostConfig(
          { ...large, resolved: { ...large.resolved, etcd: { heartbeatMs: 100, electionMs: 1_000 } } },
          hostIdOf(name),
        ),
      )
    }
    const common = {
      'etcd-arg': ['heartbeat-interval=100', 'election-timeout=1000'],
      'etcd-disable-snapshots': true,
      'token-file': '/etc/rancher/k3s/drover-server-token',
    }
    const [seed, ...others] = configsOf(['one', 'two', 'three'])
    expect(seed).toMatchObject({ ...common, 'cluster-init': true })
    expect(seed).not.toHaveProperty('server')
    for (const config of others) {
      expect(config).toMatchObject({ ...common, server: 'https://10.0.0.11:6443' })
      expect(config).not.toHaveProperty('cluster-init')
      expect(K3sConfigSchema.safeParse(config).success).toBe(true)
    }
    expect(configsOf(['one'])).toEqual([seed])
  })

  it("passes the spec's etcd quota to every server", () => {
    const argsFor = (etcd: ClusterSpec['etcd']): unknown => {
      const spec = buildSpec({ datastore: 'etcd', ...(etcd === undefined ? {} : { etcd }) })
      const { input: one } = buildPlannerInput({ hosts: [buildHost({ name: 'one', ip: '10.0.0.11' })], spec })
      return hostConfig(one, hostIdOf('one'))['etcd-arg']
    }
    expect(argsFor({ quotaGb: 4 })).toContain('quota-backend-bytes=4294967296')
    expect(argsFor({ quotaGb: 2 })).toEqual(argsFor(undefined))
  })

  it('puts an IPv6 address in brackets in the API URL', () => {
    expect(apiUrl('fd00::11')).toBe('https://[fd00::11]:6443')
    expect(apiUrl('k3s.example.org')).toBe('https://k3s.example.org:6443')
  })
})
