import { specErrorsOf, validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'
import { k3sOptionsFor } from '../options/options.ts'
import { parseSpec } from '../parse/parse-spec.ts'

describe('options', () => {
  const options = (text: string): string => validSpecReplacing('options: { disable: [traefik] }', text)
  it.each([
    [
      'owned',
      'options: { node-ip: 10.0.0.9 }',
      '8:12 options.node-ip: Drover sets this itself: use network.node, or nodes.NAME.address',
    ],
    [
      'owned with a field of its own',
      'options: { tls-san: [a.example.org] }',
      '8:12 options.tls-san: Drover sets this itself: use tlsSans',
    ],
    [
      'a circular server',
      'agentOptions: { server: "https://10.0.0.12:6443" }',
      '8:17 agentOptions.server: Drover sets this itself: agents and additional servers join through the first server',
    ],
    [
      'a word for a switch',
      'options: { secrets-encryption: maybe }',
      '8:12 options.secrets-encryption: must be true or false: type secrets-encryption: true',
    ],
    [
      'a number for a switch',
      'options: { debug: 1 }',
      '8:12 options.debug: must be true or false: type debug: true',
    ],
    ['a word for a number', 'options: { v: high }', '8:12 options.v: must be a whole number: type v: 2'],
    [
      'a switch for a list',
      'options: { disable: true }',
      '8:12 options.disable: must be a list of words: type disable: [traefik]',
    ],
    [
      'a list for a word',
      'options: { flannel-backend: [vxlan] }',
      '8:12 options.flannel-backend: must be one word: type flannel-backend: vxlan',
    ],
    [
      'no such choice',
      'options: { flannel-backend: ipsec }',
      '8:12 options.flannel-backend: must be one of vxlan, host-gw, wireguard-native, none: type flannel-backend: vxlan',
    ],
    [
      'a file mode in decimal',
      'options: { write-kubeconfig-mode: 420 }',
      '8:12 options.write-kubeconfig-mode: must be an octal file mode: type write-kubeconfig-mode: "0600"',
    ],
    [
      'an address that is none',
      'options: { node-external-ip: [nowhere] }',
      '8:31 options.node-external-ip.0: must be an address: type node-external-ip: [203.0.113.11]',
    ],
    [
      'a leading dash',
      'options: { disable: ["-x"] }',
      "8:22 options.disable.0: can't start with a dash or contain control characters",
    ],
    [
      'a line break',
      'options: { cluster-domain: "a\\nwrite-kubeconfig-mode: 0666" }',
      "8:12 options.cluster-domain: can't start with a dash or contain control characters",
    ],
    [
      "a server's option for agents",
      'agentOptions: { disable: [traefik] }',
      '8:17 agentOptions.disable: is an option for servers: move it to options or serverOptions',
    ],
    [
      "an agent's option for servers",
      'serverOptions: { disable-apiserver-lb: true }',
      '8:18 serverOptions.disable-apiserver-lb: is an option for agents: move it to agentOptions',
    ],
    [
      'a flag as the key',
      'options: { "debug=true": 1 }',
      "8:12 options.debug=true: isn't the name of an option: write a flag such as --debug=true as debug: true",
    ],
    [
      'two spellings',
      'options: { debug: true, --debug: false }',
      '8:25 options.--debug: means the same as debug: keep one of them',
    ],
    [
      'an addition to a switch',
      'options: { debug+: true }',
      "8:12 options.debug+: isn't a list, so nothing can be added to it: type debug without the +",
    ],
    [
      'an argument with a space',
      'options: { kubelet-arg: [max-pods 200] }',
      '8:26 options.kubelet-arg.0: must be one flag=value, such as v=2',
    ],
    [
      'an argument that is a secret',
      'options: { kubelet-arg: ["${secret:x}"] }',
      '8:26 options.kubelet-arg.0: must be one flag=value, such as v=2',
    ],
    [
      'a word for a count',
      'options: { kubelet-arg: [max-pods=many] }',
      '8:26 options.kubelet-arg.0: max-pods must be a whole number, such as max-pods=100',
    ],
    [
      'a gate without a value',
      'options: { kubelet-arg: [feature-gates=MemoryQoS] }',
      '8:26 options.kubelet-arg.0: MemoryQoS needs a value: type MemoryQoS=true',
    ],
    [
      'a critical option for one host',
      'nodes: { a: { options: { embedded-registry: true } } }',
      '8:26 nodes.a.options.embedded-registry: must be the same on all servers, or k3s refuses to join them: set it in serverOptions',
    ],
    [
      'ServiceLB off on one host',
      'nodes: { a: { options: { disable+: [servicelb] } } }',
      '8:26 nodes.a.options.disable+: must list servicelb on all servers or on none, or k3s refuses to join them: set it in serverOptions',
    ],
    [
      'an owned option for one host',
      'nodes: { a: { options: { node-ip: 10.0.0.9 } } }',
      '8:26 nodes.a.options.node-ip: Drover sets this itself: use network.node, or nodes.NAME.address',
    ],
  ])('rejects an invalid option: %s', (_what, text, fault) =>
    expect(specErrorsOf(options(text))).toContain(fault),
  )

  it.each([
    'cluster-reset: true',
    'cluster-reset+: true',
    '--cluster-reset: true',
    'Cluster_Reset: true',
    '"cluster-reset=true": x',
    's: https://10.0.0.9:6443',
    '-t: x',
    'advertise-address: 10.0.0.9',
    'datastore-endpoint: postgres://db',
    'https-listen-port: 8443',
    'etcd-arg: force-new-cluster',
    'etcd-arg+: [--force-new-cluster=true]',
    'etcd-arg: [Force_New_Cluster=true]',
    'etcd-arg: { name: other }',
    'etcd-arg: ["snapshot-count=5,initial-cluster=a=https://10.0.0.9:2380"]',
    'etcd-arg: ["snapshot-count=5 --data-dir=/x"]',
    'etcd-arg: [listen-metrics-urls=http://10.0.0.11:2381]',
    'kube-apiserver-arg: [etcd-servers+=https://10.0.0.9:2379]',
    'kube-apiserver-arg: [etcd_servers-=https://10.0.0.9:2379]',
    'kube-apiserver-arg: [token-auth-file=/x]',
    'kube-controller-arg: [cluster-cidr=10.9.0.0/16]',
    'kubelet-arg: [hostname-override=other]',
    'server: "${secret:a}"',
    'etcd-arg+: ["name=${secret:a}"]',
  ])('refuses what Drover owns in the spelling %s', (line) => {
    expect(specErrorsOf(options(`options:\n  ${line}`))).toEqual([
      expect.stringMatching(
        /Drover sets this itself|creates k3s's tokens itself|isn't supported, because|where Drover reads/,
      ),
    ])
  })

  it.each(['"644"', '644', '0644', '"0644"', '0o644'])('reads the file mode %s as 0644', (mode) => {
    const { spec } = parseSpec(options(`options: { write-kubeconfig-mode: ${mode} }`))
    expect(spec && k3sOptionsFor(spec, 'server')['write-kubeconfig-mode']).toBe('0644')
  })

  it.each([
    ['{ disable: "traefik, servicelb" }', { disable: ['traefik', 'servicelb'] }],
    ['{ disable: [Traefik] }', { disable: ['traefik'] }],
    ['{ --kubelet-arg+: [--root-dir=/srv/k] }', { 'kubelet-arg+': ['root-dir=/srv/k'] }],
    [
      '{ kube-controller-arg: v=2, -o: /srv/k }',
      { 'kube-controller-manager-arg': 'v=2', 'write-kubeconfig': '/srv/k' },
    ],
  ])('stores the options %s in one form', (text, stored) => {
    expect(parseSpec(options(`options: ${text}`)).spec?.options).toEqual(stored)
  })

  it.each([
    'enable-admission-plugins=NodeRestriction,EventRateLimit',
    'audit-log-path=-',
    'audit-log-path=/var/log/k3s-audit.log',
    'service-account-issuer=https://id.example.org',
    'authentication-config=/etc/rancher/k3s/auth.yaml',
    'audit-log-path=/var/lib/rancher/k3s/server/logs/audit.log',
  ])('accepts kube-apiserver-arg %s', (word) =>
    expect(specErrorsOf(options(`options: { kube-apiserver-arg: ["${word}"] }`))).toEqual([]),
  )

  it('accepts a single value for a list option', () => {
    expect(specErrorsOf(options('options: { disable: traefik, kubelet-arg: max-pods=64 }'))).toEqual([])
  })

  it('the error for a misspelled spec key suggests the closest valid key', () => {
    expect(parseSpec(options('optoins: {}')).faults[0]?.nearest).toBe('options')
    expect(parseSpec(validSpecReplacing('count: 1', 'cuont: 1')).faults[0]?.nearest).toBe('count')
    expect(parseSpec(options('zzzzzzz: 1')).faults[0]?.nearest).toBeNull()
    const taints = parseSpec(validSpecReplacing('count: 1', 'taints: [{ key: a, efect: NoExecute }]')).faults
    expect(taints.map(({ path, nearest }) => [path, nearest])).toContainEqual([
      'servers.taints.0.efect',
      'effect',
    ])
  })

  it('treats a null option as omitted, and rejects a nested list', () => {
    expect(parseSpec(options('options: { v: null }')).spec?.options).toEqual({})
    expect(specErrorsOf(options('options: { disable: [[traefik]] }'))).toEqual([
      '8:22 options.disable.0: must be one word',
    ])
  })
})

it.each([
  ['30000-32767', 0],
  ['1-32767', 0],
  ['32767-30000', 1],
  ['30000-70000', 1],
])('service-node-port-range %s is accepted only if ascending and at most 65535', (range, faults) => {
  expect(
    specErrorsOf(validSpecReplacing('disable: [traefik]', `service-node-port-range: ${range}`)),
  ).toHaveLength(faults)
})

it.each(['serverOptions: { X }', 'agentOptions: { X }', 'nodes: { a: { options: { X } } }'])(
  'refuses what Drover owns in %s',
  (section) => {
    const text = section.replace('X', 'config: /x, kubelet-arg+: [--hostname_override=b]')
    expect(specErrorsOf(validSpecReplacing('options: { disable: [traefik] }', text))).toHaveLength(2)
  },
)

it.each([
  ['etcd-s3-secret-key: minioadmin', 'drover secret set s3-secret-key'],
  ['write-kubeconfig: /etc/rancher/k3s/drover-server-token', 'would overwrite'],
  ['write-kubeconfig: /etc/rancher//k3s/config.yaml.d/kubeconfig.yaml', 'would overwrite'],
  ['log: /etc/rancher/k3s/config.yaml', 'would overwrite'],
])('refuses %s without repeating the value', (line, hint) => {
  const { faults } = parseSpec(validSpecReplacing('disable: [traefik]', line))
  expect(faults).toMatchObject([{ value: null, reason: expect.stringContaining(hint) as unknown }])
})

it.each(['/etc/rancher/k3s/k3s.yaml', '/etc/rancher/k3s/admin.yaml', '/root/.kube/config'])(
  'accepts %s as the kubeconfig',
  (path) =>
    expect(specErrorsOf(validSpecReplacing('disable: [traefik]', `write-kubeconfig: ${path}`))).toEqual([]),
)

it("an empty list clears a wider section's arguments, and isn't written, because k3s would pass on an empty one", () => {
  const text = 'options: { kubelet-arg: [v=2] }\nnodes: { a: { options: { kubelet-arg: [] } } }'
  const { spec } = parseSpec(validSpecReplacing('options: { disable: [traefik] }', text))
  expect(spec && k3sOptionsFor(spec, 'agent', 'a')).toEqual({})
})
