// The settings that a user with the `operator` role may approve. All other settings need an admin, and a
// host's policy can deny them.
import { harmlessValuesOf } from './harmless-args.ts'
import type { OptionSetting } from './option-names.ts'

/** Options that are harmless with any valid value. */
const ANY_VALUE: ReadonlySet<string> = new Set(
  `alsologtostderr cluster-dns cluster-domain debug default-runtime disable-apiserver-lb
  disable-cloud-controller disable-default-registry-endpoint disable-helm-controller disable-kube-proxy
  disable-network-policy disable-scheduler egress-selector-mode embedded-registry etcd-disable-snapshots
  etcd-snapshot-compress etcd-snapshot-retention etcd-snapshot-schedule-cron flannel-backend
  flannel-external-ip flannel-ipv6-masq helm-job-image https-listen-port lb-server-port node-external-dns
  node-external-ip node-internal-dns nonroot-devices pause-image prefer-bundled-bin protect-kernel-defaults
  secrets-encryption secrets-encryption-provider selinux servicelb-namespace supervisor-metrics
  supervisor-port system-default-registry tls-san-security v vmodule`.split(/\s+/),
)

const SOME_VALUES: ReadonlyMap<string, RegExp> = new Map([
  ['default-local-storage-path', /^\/(?:var\/lib|srv|mnt|opt|data)(?:\/[\w-][\w.-]*)+$/],
  ['disable', /^(?:traefik|servicelb|coredns|local-storage|metrics-server|runtimes|gateway-api-crd)$/],
  ['private-registry', /^\/etc\/rancher\/k3s\/[\w-]+\.yaml$/],
  ['resolv-conf', /^\/(?:etc|etc\/rancher\/k3s|run\/systemd\/resolve)\/[\w-]+\.conf$/],
  // Lower NodePorts could take over a host's own ports, such as that of SSH.
  ['service-node-port-range', /^[1-9]\d{3,4}-[1-9]\d{3,4}$/],
  ['snapshotter', /^(?:overlayfs|fuse-overlayfs|native|stargz|btrfs|zfs)$/],
  ['write-kubeconfig-mode', /^0?[46]00$/],
])

/** True if the role operator may approve a setting. */
export const isHarmlessSetting = ({ option, flag, value }: OptionSetting): boolean => {
  if (flag !== null) return harmlessValuesOf(option, flag)?.test(value) === true
  if (ANY_VALUE.has(option)) return !value.includes('${')
  const pattern = SOME_VALUES.get(option)
  return pattern !== undefined && value.split(',').every((word) => pattern.test(word.trim()))
}
