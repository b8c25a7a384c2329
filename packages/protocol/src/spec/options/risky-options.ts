import { type OptionSetting, settingNameOf } from './option-names.ts'

type Risk = readonly [value: RegExp, effect: string]

const ANY_VALUE = /^/
const TRUE_VALUE = /^(?:true|t|1)$/i
const FALSE_VALUE = /^(?:false|f|0)$/i
const NOT_LOOPBACK = /^(?!127\.|localhost|\[?::1\b)/

const listens = (what: string): Risk => [NOT_LOOPBACK, `other machines can reach ${what}`]
const OWN_RUNTIME: Risk = [
  /^(?!false$)/,
  "each host needs that runtime installed, and registries and imported images don't reach it",
]
const ALLOWS_ALL: Risk = [/AlwaysAllow/, 'every client that authenticates may do anything']
const PROFILES: Risk = [TRUE_VALUE, "profiles can reveal the process's memory"]

const RISKS: ReadonlyMap<string, Risk> = new Map([
  ['write-kubeconfig-mode', [/[4-7]$/, 'every user of a server can read the admin kubeconfig']],
  [
    'write-kubeconfig-group',
    [ANY_VALUE, 'members of that group are cluster admins if the mode lets them read it'],
  ],
  [
    'etcd-expose-metrics',
    [TRUE_VALUE, "other machines can read etcd's metrics on port 2381 without a login"],
  ],
  ['etcd-s3-insecure', [TRUE_VALUE, 'snapshots travel to S3 without TLS']],
  ['etcd-s3-skip-ssl-verify', [TRUE_VALUE, "k3s doesn't check to whom it sends snapshots"]],
  ['enable-pprof', PROFILES],
  ['docker', OWN_RUNTIME],
  ['container-runtime-endpoint', OWN_RUNTIME],
  ['apiserver-bind-address', listens("kube-apiserver's internal port")],
  [
    'disable-controller-manager',
    [TRUE_VALUE, 'workloads stop changing unless another server runs the controllers'],
  ],
  ['service-node-port-range', [/^\d{1,3}-/, "a NodePort Service can take over a host's port, such as SSH's"]],
  [
    'etcd-arg:listen-metrics-urls',
    [/\/\/(?!127\.|localhost|\[::1\])/, "other machines can read etcd's metrics"],
  ],
  ['etcd-arg:unsafe-no-fsync', [TRUE_VALUE, 'a power cut can corrupt the datastore']],
  ['etcd-arg:enable-pprof', PROFILES],
  ['kube-apiserver-arg:anonymous-auth', [TRUE_VALUE, 'the API accepts requests without a login']],
  ['kube-apiserver-arg:authorization-mode', ALLOWS_ALL],
  ['kube-apiserver-arg:bind-address', listens("kube-apiserver's internal port")],
  ['kube-apiserver-arg:disable-admission-plugins', [/NodeRestriction|PodSecurity/, 'a protection is off']],
  ['kube-apiserver-arg:encryption-provider-config', [ANY_VALUE, "backups can't be read without that file"]],
  ['kube-apiserver-arg:feature-gates', [/AllAlpha=true/, 'all unfinished features are on']],
  ['kube-apiserver-arg:profiling', PROFILES],
  ['kube-controller-manager-arg:bind-address', listens("the controller manager's metrics on port 10257")],
  ['kube-controller-manager-arg:profiling', PROFILES],
  ['kube-cloud-controller-manager-arg:bind-address', listens("the cloud controller's metrics on port 10258")],
  ['kube-scheduler-arg:bind-address', listens("the scheduler's metrics on port 10259")],
  ['kube-scheduler-arg:profiling', PROFILES],
  ['kube-proxy-arg:metrics-bind-address', listens("kube-proxy's metrics without a login")],
  [
    'kubelet-arg:allowed-unsafe-sysctls',
    [ANY_VALUE, 'pods can change kernel parameters that affect the host'],
  ],
  ['kubelet-arg:anonymous-auth', [TRUE_VALUE, 'the kubelet accepts requests without a login']],
  ['kubelet-arg:authentication-token-webhook', [FALSE_VALUE, "the kubelet rejects ServiceAccounts' tokens"]],
  ['kubelet-arg:authorization-mode', ALLOWS_ALL],
  ['kubelet-arg:read-only-port', [/^[1-9]/, "other machines can read the host's pods without a login"]],
])

/** Returns what a risky setting exposes or endangers, or undefined if it has no known risk. */
export const riskOf = (setting: OptionSetting): string | undefined => {
  const [pattern, effect] = RISKS.get(settingNameOf(setting)) ?? []
  return pattern?.test(setting.value) === true ? effect : undefined
}
