import { validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { expect, it } from 'vitest'
import { checkSpecOffline } from '../check-offline.ts'

const warningsFor = (lines: string, datastore = 'etcd'): readonly string[] => {
  const { errors, remarks } = checkSpecOffline(
    validSpecReplacing('options: { disable: [traefik] }', lines).replace('sqlite', datastore),
  )
  return [...errors.map(({ reason }) => `error: ${reason}`), ...remarks.map(({ message }) => message)]
}

it.each([
  [
    'options: { flanel-backend: vxlan }',
    /^options: flanel-backend .* only from agentOptions; did you mean flannel-backend\?$/,
  ],
  ['serverOptions: { tls-sans: a.lan }', /a k3s server skips .*; did you mean tls-san\?$/],
  ['agentOptions: { zzzzzz: 1 }', /a k3s agent doesn't start with an option that it doesn't know$/],
  ['options: { kubelet-arg: [max-pod=200] }', /max-pod isn't a flag of kubelet .*did you mean max-pods\?$/],
  ['options: { kubelet-arg: [Max-Pods=200] }', /did you mean max-pods\?$/],
  ['options: { etcd-arg: [snapshot_count=5] }', /etcd ignores .*did you mean snapshot-count\?$/],
  [
    'nodes: { a: { options: { kubelet-arg: [feature-gates=KubeletInUserNamespaces=true] } } }',
    /^nodes\.a\.options\.kubelet-arg: .*did you mean KubeletInUserNamespace\?$/,
  ],
  ['options: { disable: [traefic] }', /only disables a manifest file of that name; did you mean traefik\?$/],
  ['options: { disable: [local-path] }', /did you mean local-storage\?$/],
  ['options: { disable: [network-policy] }', /did you mean the option disable-network-policy: true\?$/],
  [
    'options: { write-kubeconfig-mode: 644 }',
    /is 644, so every user of a server can read the admin kubeconfig$/,
  ],
  [
    'options: { kube-scheduler-arg: [bind-address=0.0.0.0] }',
    /other machines can reach the scheduler's metrics/,
  ],
  ['options: { kube-apiserver-arg: [anonymous-auth] }', /accepts requests without a login$/],
  ['options: { kube-apiserver-arg: [audit-log-path=-] }', /records nothing without a policy/],
  ['options: { log: /var/log/k3s.log }', /add alsologtostderr: true$/],
])('accepts %s with one warning', (lines, warning) => {
  expect(warningsFor(lines)).toEqual([expect.stringMatching(warning)])
})

it.each([
  'options: { kubelet-arg: [feature-gates=KubeletInUserNamespace=true, cloud-provider=external, max_pods=9] }',
  'options: { kubelet-arg: ["eviction-soft=memory.available<350Mi", root-dir=/srv/kubelet, node-ip=0.0.0.0] }',
  'options: { kube-controller-manager-arg: [node-cidr-mask-size-ipv4=22, bind-address=127.0.0.1] }',
  'options: { kube-proxy-arg: [nodeport-addresses=primary], resolv-conf: /etc/rancher/k3s/resolv.conf }',
  'options: { write-kubeconfig-mode: "0640", https-listen-port: 6443, etcd-arg: [auto-compaction-mode=periodic] }',
])('accepts %s without a warning', (lines) => {
  expect(warningsFor(lines)).toEqual([])
})

it.each([
  [
    'kube-controller-manager-arg: [cluster-signing-duration=30d]',
    /can't parse .*cluster-signing-duration must be a duration/,
  ],
  ['kubelet-arg: [max-open-files=many]', /can't parse .*max-open-files must be a whole number/],
  ['kubelet-arg: ["eviction-hard=memory.available=100MB"]', /can't parse .*eviction-hard must be a list/],
  ['etcd-arg: [snapshot-count=5]', /because the datastore is SQLite: etcd-arg:snapshot-count$/],
  ['etcd-s3-bucket: b, etcd-s3-folder: f', /no effect, because .*: etcd-s3-bucket, etcd-s3-folder$/],
  [
    'disable-kube-proxy: true, kube-proxy-arg: [proxy-mode=ipvs]',
    /because disable-kube-proxy is set: kube-proxy-arg:proxy-mode$/,
  ],
  ['disable: [servicelb], servicelb-namespace: lb', /because servicelb is disabled/],
])('warns of %s', (options, warning) => {
  expect(warningsFor(`options: { ${options} }`, 'sqlite')).toContainEqual(expect.stringMatching(warning))
})

it('values that the components parse get no warning', () => {
  const kubelet =
    'sync-frequency=1m30s, "eviction-hard=memory.available<5%,nodefs.available<1Gi", "system-reserved=cpu=200m,memory=1Gi", pod-max-pids=-1'
  expect(
    warningsFor(`options: { kubelet-arg: [${kubelet}], kube-apiserver-arg: [min-request-timeout=300] }`),
  ).toEqual([])
})
