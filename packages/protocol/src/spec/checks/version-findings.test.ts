import { expect, it } from 'vitest'
import { checkSpecOffline } from '../check-offline.ts'

/** Returns each error and warning as one line. `minor` may be an alias. */
const check = (minor: number | string, lines: string): readonly string[] => {
  const version = typeof minor === 'number' ? `v1.${String(minor)}.4+k3s1` : minor
  const { errors, remarks } = checkSpecOffline(
    `cluster: home\nk3s: { version: ${version} }\nservers: { names: [a] }\nagents: { names: [b] }\n${lines}\n`,
  )
  return [
    ...errors.map(({ line, path, reason }) => `error ${String(line)} ${path}: ${reason}`),
    ...remarks.flatMap(({ level, message }) => (level === 'warning' ? `warning: ${message}` : [])),
  ]
}

const gates = (pairs: string): string => `options: { kubelet-arg: ["feature-gates=${pairs}"] }`

it('a removed gate is refused with its line, the version that removed it and the fix', () => {
  const lines =
    'serverOptions:\n  kube-apiserver-arg: [v=2, feature-gates=UserNamespacesPodSecurityStandards=true]'
  expect(check(34, lines)).toEqual([])
  expect(check(35, lines)).toEqual([
    "error 6 serverOptions.kube-apiserver-arg.1: Kubernetes v1.35 removed the feature gate UserNamespacesPodSecurityStandards, and k3s doesn't start with it in serverOptions.kube-apiserver-arg: remove UserNamespacesPodSecurityStandards there",
  ])
})

const DROP_IN = '/var/lib/rancher/k3s/agent/etc/kubelet.conf.d/50-gates.conf'
const kubeletFile = (path: string): string =>
  `files: [{ path: ${path}, content: "apiVersion: kubelet.config.k8s.io/v1beta1\\nkind: KubeletConfiguration\\nfeatureGates: { MemoryManager: true }" }]`

it.each([
  [36, gates('ImageVolume=false'), /ImageVolume can't be turned off since Kubernetes v1.36/],
  [34, gates('GracefulNodeShutdown=false,NodeSwap=0'), /NodeSwap can't be turned off since Kubernetes v1.34/],
  [35, gates('InPlacePodVerticalScaling=false'), /can't be turned off since Kubernetes v1.35/],
  [36, gates('GitRepoVolumeDriver=true'), /can't be turned on since Kubernetes v1.36/],
  [32, gates('MemoryManager=false'), /can't be turned off since Kubernetes v1.32/],
  [29, gates('CronJobTimeZone=true'), /v1.29 removed the feature gate CronJobTimeZone/],
  [
    35,
    'nodes: { b: { options: { kubelet-arg+: [pod_infra_container_image=x] } } }',
    /in nodes.b.options.kubelet-arg\+: remove/,
  ],
  [
    33,
    'options: { kube-apiserver-arg: [cloud-provider=external] }',
    /removed the kube-apiserver flag cloud-provider/,
  ],
  [
    31,
    'agentOptions: { kube-proxy-arg: [proxy-port-range=1-2] }',
    /removed the kube-proxy flag proxy-port-range/,
  ],
  [
    30,
    'options: { kube-apiserver-arg: ["enable-admission-plugins=NodeRestriction,SecurityContextDeny"] }',
    /admission plugin SecurityContextDeny/,
  ],
  [
    36,
    'options: { kube-apiserver-arg: [runtime-config=scheduling.k8s.io/v1alpha1=false] }',
    /API version scheduling.k8s.io\/v1alpha1/,
  ],
  [29, 'agentOptions: { multi-cluster-cidr: true }', /k3s v1.29 removed the option multi-cluster-cidr/],
  [36, kubeletFile(DROP_IN), /MemoryManager.* in featureGates in \/var/],
])('v1.%d is the first version that refuses %s', (minor, lines, reason) => {
  expect(check(minor - 1, lines)).toEqual([])
  expect(check(minor, lines)).toEqual([expect.stringMatching(new RegExp(`^error .*${reason.source}`))])
})

it.each([
  [36, gates('ImageVolume=true,GracefulNodeShutdown=false')],
  [36, gates('ImageVolume=false,ImageVolume=true')],
  [36, 'options: { kubelet-arg: [cloud-provider=external] }'],
  [36, 'datastore: etcd\noptions: { etcd-arg: [experimental-corrupt-check-time=1h] }'],
  [37, 'serverOptions: { helm-controller-arg: [threads=4], disable: [gateway-api-crd] }'],
])('v1.%d accepts %s', (minor, lines) => {
  expect(check(minor, lines)).toEqual([])
})

it.each([
  // A gate of a later version.
  [30, gates('ImageVolume=true'), /is new in Kubernetes v1.31/],
  // A flag of a later version.
  [35, 'options: { kube-apiserver-arg: [tls-curve-preferences=23] }', /is new in Kubernetes v1.36/],
  // A setting that etcd 3.7 ignores.
  [37, 'options: { etcd-arg: [experimental-corrupt-check-time=1h] }', /etcd of k3s v1.37 and later ignores/],
  // An unknown gate.
  [36, gates('Teleport=true'), /isn't a feature gate that Drover knows/],
  // An option that servers skip.
  [36, 'options: { no-deploy: [traefik] }', /list the components under disable instead/],
  // An alias that may stand for an older version.
  ['stable', gates('MemoryManager=true'), /v1.36 removed/],
  // A file that no kubelet reads.
  [36, kubeletFile('/etc/rancher/k3s/kubelet.yaml'), /v1.36 removed/],
  // An emulated version.
  [
    36,
    'options: { kube-apiserver-arg: [emulated-version=1.35, feature-gates=ImageVolume=false] }',
    /can't be turned off/,
  ],
  // A disabled component.
  [36, 'options: { disable-kube-proxy: true, kube-proxy-arg: [proxy-port-range=1-2] }', /v1.31 removed/],
  // An overridden list.
  [
    36,
    `${gates('MemoryManager=true')}\nserverOptions: { kubelet-arg: [v=1] }\nagentOptions: { kubelet-arg: [v=1] }`,
    /v1.36 removed/,
  ],
])('on version %s, %s only gets a warning', (minor, lines, warning) => {
  const found = check(minor, lines)
  expect(found).toContainEqual(expect.stringMatching(warning))
  expect(found.filter((line) => line.startsWith('error'))).toEqual([])
})

const addon = (apiVersion: string, kind: string, count = 1): string => {
  const objects = Array.from(
    { length: count },
    (_, at) => `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: { name: n${String(at)} }\n`,
  )
  return `addons: [{ name: app, manifest: ${JSON.stringify(objects.join('---\n'))} }]`
}

it('a manifest with a removed API gets a warning that names the object and the API version to use', () => {
  const lines = addon('flowcontrol.apiserver.k8s.io/v1beta3', 'FlowSchema')
  expect(check(31, lines)).toEqual([])
  expect(check(32, lines)).toEqual([
    "warning: add-on app has FlowSchema n0 in flowcontrol.apiserver.k8s.io/v1beta3, which Kubernetes v1.32 removed (use flowcontrol.apiserver.k8s.io/v1), so k3s can't apply its manifest: change the manifest of app; a newer API version's fields may differ",
  ])
})

it.each([
  [29, addon('flowcontrol.apiserver.k8s.io/v1beta2', 'FlowSchema'), /v1.29 removed \(use \S+\/v1beta3\)/],
  [32, addon('flowcontrol.apiserver.k8s.io/v1beta2', 'FlowSchema'), /v1.29 removed \(use \S+\/v1\)/],
  [36, addon('extensions/v1beta1', 'Ingress', 7), /Ingress n4 and 2 more in .*networking.k8s.io\/v1\)/],
  [36, addon('policy/v1beta1', 'PodSecurityPolicy'), /has no successor/],
])('on v1.%d, the successor of a removed API is one that is served', (minor, lines, warning) => {
  expect(check(minor, lines)).toEqual([expect.stringMatching(warning)])
})

it('a kind that is still served in an API version that lost others gets no warning', () => {
  expect(check(36, addon('networking.k8s.io/v1beta1', 'ServiceCIDR'))).toEqual([])
})

it.each([
  ['nonroot-devices: true', 'v1.28.2+k3s1', 'v1.29.11+k3s1'],
  ['node-internal-dns: [a.internal]', 'v1.31.3+k3s1', 'v1.31.4+k3s1'],
  ['supervisor-port: 6443', 'v1.30.7+k3s1', 'v1.30.8+k3s1'],
  ['etcd-s3-bucket-lookup-type: path', 'v1.33.0+k3s1', 'v1.33.1+k3s1'],
  ['etcd-s3-retention: 5', 'v1.32.7+k3s1', 'v1.32.8+k3s1'],
  ['helm-controller-arg: [threads=4]', 'v1.33.13+k3s1', 'v1.33.13+k3s2'],
  ['write-kubeconfig-name: home', 'v1.36.8+k3s1', 'v1.37.0+k3s1'],
])('%s is refused for %s, and accepted from %s on', (option, lacking, first) => {
  const errorsFor = (version: string) =>
    check(version, `serverOptions: { ${option} }`).filter((line) => line.startsWith('error'))
  expect(errorsFor(lacking)).toEqual([expect.stringContaining(`set k3s.version to ${first} or later`)])
  expect(errorsFor(first)).toEqual([])
})

it("from v1.37 on, a spec without the Helm controller gets advice to disable k3s's Gateway API chart", () => {
  const withoutHelm = (disabled: string) =>
    `serverOptions: { disable-helm-controller: true, disable: [${disabled}] }`
  expect(check(36, withoutHelm('traefik'))).toEqual([])
  expect(check(37, withoutHelm('traefik'))).toEqual([
    expect.stringMatching(/^warning: .*add gateway-api-crd/),
  ])
  expect(check(37, withoutHelm('traefik, gateway-api-crd'))).toEqual([])
})

it('docker is refused from v1.39 on, for which k3s has announced its removal', () => {
  const errorsIn = (minor: number) =>
    check(minor, 'options: { docker: true }').filter((one) => one.startsWith('error'))
  expect(errorsIn(38)).toEqual([])
  expect(errorsIn(39)).toEqual([expect.stringContaining('move these hosts to containerd')])
})
