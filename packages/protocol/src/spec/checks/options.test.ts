import { specErrorsOf, validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'
import { parseSpec } from '../parse/parse-spec.ts'

describe('options', () => {
  const options = (text: string): string => validSpecReplacing('options: { disable: [traefik] }', text)
  it.each([
    [
      'not known',
      'options: { disabel: [traefik] }',
      '8:12 options.disabel: k3s v1.36.2+k3s1 has no such option',
    ],
    [
      'owned',
      'options: { node-ip: 10.0.0.9 }',
      '8:12 options.node-ip: Drover sets this itself: use network.node',
    ],
    [
      'owned with a field of its own',
      'options: { tls-san: [a.example.org] }',
      '8:12 options.tls-san: Drover sets this itself: use tlsSans',
    ],
    [
      'owned by a prefix',
      'options: { etcd-s3-bucket: x }',
      "8:12 options.etcd-s3-bucket: isn't supported, because Drover takes the snapshots itself: to copy them to S3, run drover backup target add NAME s3://BUCKET/PREFIX",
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
      '8:12 options.disable: must be one of traefik, servicelb, coredns, local-storage, metrics-server, runtimes: type disable: [traefik]',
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
      'a kubeconfig for everybody',
      'options: { write-kubeconfig-mode: "0666" }',
      '8:12 options.write-kubeconfig-mode: must be 0600, since whoever can read this kubeconfig is an admin of the cluster: type write-kubeconfig-mode: "0600"',
    ],
    [
      'a program that the kubelet would run',
      'options: { image-credential-provider-bin-dir: /tmp/x }',
      "8:12 options.image-credential-provider-bin-dir: isn't allowed: it names a program or socket that the kubelet would trust",
    ],
    [
      'a path that leads elsewhere',
      'options: { private-registry: /etc/rancher/k3s/../../shadow }',
      '8:12 options.private-registry: must be a YAML file in /etc/rancher/k3s: type private-registry: /etc/rancher/k3s/registries.yaml',
    ],
    [
      'storage on a system folder',
      'options: { default-local-storage-path: /etc }',
      '8:12 options.default-local-storage-path: must be a folder below /var/lib, /srv, /mnt, /opt or /data: type default-local-storage-path: /srv/volumes',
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
  ])('rejects an invalid option: %s', (_what, text, fault) =>
    expect(specErrorsOf(options(text))).toContain(fault),
  )

  it.each([
    'anonymous-auth=true',
    'authorization-mode=AlwaysAllow',
    'feature-gates=AllAlpha=true',
    'insecure-port=8080',
    'token-auth-file=/etc/passwd',
    'audit-log-path=/etc/shadow',
    'audit-log-path=/var/lib/rancher/k3s/server/../../../../etc/shadow',
    'profiling=true',
    'constructor=1',
  ])('rejects kube-apiserver-arg %s', (word) => {
    expect(specErrorsOf(options(`options: { kube-apiserver-arg: ["${word}"] }`))[0]).toMatch(
      /^8:33 options\.kube-apiserver-arg\.0: .*isn't allowed/,
    )
  })

  it.each([
    [
      'v1.36.2+k3s1',
      'ImageVolume=false',
      "ImageVolume can't be turned off since Kubernetes v1.36: k3s wouldn't start",
    ],
    [
      'v1.36.2+k3s1',
      'GracefulNodeShutdown=false,NodeSwap=false',
      "NodeSwap can't be turned off since Kubernetes v1.34: k3s wouldn't start",
    ],
    ['v1.36.2+k3s1', 'ImageVolume=true,GracefulNodeShutdown=false', null],
    ['v1.35.5+k3s1', 'ImageVolume=false', null],
    [
      'v1.35.5+k3s1',
      'InPlacePodVerticalScaling=false',
      "InPlacePodVerticalScaling can't be turned off since Kubernetes v1.35: k3s wouldn't start",
    ],
  ])(
    'on k3s %s, the feature gates %s are rejected only if they turn off a locked gate',
    (version, gates, reason) => {
      const text = options(`options: { kubelet-arg: ["feature-gates=${gates}"] }`).replace(
        'v1.36.2+k3s1',
        version,
      )
      expect(specErrorsOf(text)).toEqual(reason === null ? [] : [`8:26 options.kubelet-arg.0: ${reason}`])
    },
  )

  it.each([
    'enable-admission-plugins=NodeRestriction,EventRateLimit',
    'audit-log-maxage=30',
    'audit-log-path=/var/lib/rancher/k3s/server/logs/audit.log',
  ])('accepts kube-apiserver-arg %s', (word) =>
    expect(specErrorsOf(options(`options: { kube-apiserver-arg: ["${word}"] }`))).toEqual([]),
  )

  it('accepts a single value for a list option', () => {
    expect(specErrorsOf(options('options: { disable: traefik, kubelet-arg: max-pods=64 }'))).toEqual([])
    expect(specErrorsOf(options('options: { disable: traefic }'))).toEqual([
      '8:12 options.disable: must be one of traefik, servicelb, coredns, local-storage, metrics-server, runtimes: type disable: [traefik]',
    ])
  })

  it('the error for a misspelled spec key suggests the closest valid key', () => {
    expect(parseSpec(options('options: { flanel-backend: vxlan }')).faults[0]?.nearest).toBe(
      'flannel-backend',
    )
    expect(parseSpec(options('optoins: {}')).faults[0]?.nearest).toBe('options')
    expect(parseSpec(validSpecReplacing('count: 1', 'cuont: 1')).faults[0]?.nearest).toBe('count')
    expect(parseSpec(options('options: { zzzzzzz: 1 }')).faults[0]?.nearest).toBeNull()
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
  ['32767-30000', 1],
  ['30000-70000', 1],
])('service-node-port-range %s is accepted only if ascending and at most 65535', (range, faults) => {
  expect(
    specErrorsOf(validSpecReplacing('disable: [traefik]', `service-node-port-range: ${range}`)),
  ).toHaveLength(faults)
})
