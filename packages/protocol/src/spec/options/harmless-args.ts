// The component arguments that an operator may approve, each with the pattern of its harmless values. None
// runs a program, writes outside k3s's folders and logs, or weakens authentication or authorization.
import { BOOLEAN, DURATION, INTEGER, typeMismatchOf } from './argument-types.ts'

const count = /^\d{1,6}$/
const duration = /^\d{1,6}(?:ms|s|m|h)(?:\d{1,2}(?:s|m))?$/
const names = /^[A-Za-z0-9]+(?:,[A-Za-z0-9]+)*$/
const suites = /^TLS_[A-Z0-9_]+(?:,TLS_[A-Z0-9_]+)*$/
const tlsVersion = /^VersionTLS1[23]$/
const https = /^https:\/\/[A-Za-z0-9.-]{1,253}(?::\d{1,5})?(?:\/[A-Za-z0-9._~/-]{0,200})?$/
const claim = /^[A-Za-z0-9._:/-]{1,200}$/
const serverFile =
  /^\/var\/lib\/rancher\/k3s\/server\/(?:[A-Za-z0-9_-][A-Za-z0-9._-]*\/)*[A-Za-z0-9_-][A-Za-z0-9._-]*$/
const auditLog = new RegExp(`${serverFile.source}|^-$|^/var/log/(?:k3s|kube)[\\w-]*(?:/[\\w-]+)*\\.log$`)
const gate =
  '(?:GracefulNodeShutdown|ImageVolume|InPlacePodVerticalScaling|NodeSwap|SidecarContainers|UserNamespacesSupport)'
const gates = new RegExp(`^${gate}=(?:true|false)(?:,${gate}=(?:true|false))*$`)

const flag = /^(?:true|false)$/
const onlyFalse = /^false$/
const size = /^\d{1,5}(?:Ki|Mi|Gi)$/
const scheduler = /^[a-z]{2,8}$/
const proxyMode = /^(?:iptables|ipvs|nftables)$/
const resources = /^[a-z0-9.-]+=[0-9.]+(?:m|Ki|Mi|Gi|%)?(?:,[a-z0-9.-]+=[0-9.]+(?:m|Ki|Mi|Gi|%)?)*$/
const eviction = /^[a-z.A-Z]+<[0-9.]+(?:Ki|Mi|Gi|%)?(?:,[a-z.A-Z]+<[0-9.]+(?:Ki|Mi|Gi|%)?)*$/

const periods = /^[a-z.A-Z]+=[\dhms]+(?:,[a-z.A-Z]+=[\dhms]+)*$/
const verbosity = /^[0-4]$/

type Args = Readonly<Record<string, RegExp>>

const API_SERVER_ARGS: Args = {
  'admission-control-config-file': serverFile,
  'anonymous-auth': onlyFalse,
  'audit-log-compress': flag,
  'audit-log-maxage': count,
  'audit-log-maxbackup': count,
  'audit-log-maxsize': count,
  'audit-log-path': auditLog,
  'audit-policy-file': serverFile,
  'default-not-ready-toleration-seconds': count,
  'default-unreachable-toleration-seconds': count,
  'enable-admission-plugins': names,
  'event-ttl': duration,
  'feature-gates': gates,
  'max-mutating-requests-inflight': count,
  'max-requests-inflight': count,
  'min-request-timeout': count,
  'oidc-client-id': claim,
  'oidc-groups-claim': claim,
  'oidc-groups-prefix': claim,
  'oidc-issuer-url': https,
  'oidc-username-claim': claim,
  'oidc-username-prefix': claim,
  profiling: onlyFalse,
  'request-timeout': duration,
  'service-account-extend-token-expiration': flag,
  'tls-cipher-suites': suites,
  'tls-min-version': tlsVersion,
  v: verbosity,
}

const CONTROLLER_ARGS: Args = {
  'feature-gates': gates,
  'leader-elect-lease-duration': duration,
  'leader-elect-renew-deadline': duration,
  'leader-elect-retry-period': duration,
  'node-cidr-mask-size': count,
  'node-cidr-mask-size-ipv4': count,
  'node-cidr-mask-size-ipv6': count,
  'node-monitor-grace-period': duration,
  'node-monitor-period': duration,
  profiling: onlyFalse,
  'terminated-pod-gc-threshold': count,
  'tls-cipher-suites': suites,
  'tls-min-version': tlsVersion,
  v: verbosity,
}

const SCHEDULER_ARGS: Args = {
  'feature-gates': gates,
  'leader-elect-lease-duration': duration,
  'leader-elect-renew-deadline': duration,
  'leader-elect-retry-period': duration,
  profiling: onlyFalse,
  'tls-cipher-suites': suites,
  'tls-min-version': tlsVersion,
  v: verbosity,
}

const KUBELET_ARGS: Args = {
  'anonymous-auth': onlyFalse,
  'cloud-provider': /^external$/,
  'container-log-max-files': count,
  'container-log-max-size': size,
  'event-qps': count,
  'eviction-hard': eviction,
  'eviction-max-pod-grace-period': count,
  'eviction-minimum-reclaim': resources,
  'eviction-pressure-transition-period': duration,
  'eviction-soft': eviction,
  'eviction-soft-grace-period': periods,
  'fail-cgroupv1': flag,
  'fail-swap-on': flag,
  'feature-gates': gates,
  'image-gc-high-threshold': count,
  'image-gc-low-threshold': count,
  'kube-reserved': resources,
  'make-iptables-util-chains': flag,
  'max-pods': count,
  'node-ip': /^[\da-fA-F.:,]+$/,
  'node-status-update-frequency': duration,
  'pod-max-pids': count,
  'read-only-port': /^0$/,
  'registry-burst': count,
  'registry-qps': count,
  'runtime-request-timeout': duration,
  'serialize-image-pulls': flag,
  'streaming-connection-idle-timeout': duration,
  'system-reserved': resources,
  'tls-cipher-suites': suites,
  'tls-min-version': tlsVersion,
  v: verbosity,
}

const PROXY_ARGS: Args = {
  'conntrack-max-per-core': count,
  'conntrack-min': count,
  'feature-gates': gates,
  'iptables-min-sync-period': duration,
  'iptables-sync-period': duration,
  'ipvs-scheduler': scheduler,
  'ipvs-strict-arp': flag,
  'proxy-mode': proxyMode,
  v: verbosity,
}

const ETCD_ARGS: Args = {
  'election-timeout': count,
  'heartbeat-interval': count,
  'quota-backend-bytes': /^\d{10}$/,
  'snapshot-count': count,
}

const HARMLESS_ARGS: ReadonlyMap<string, Args> = new Map([
  ['etcd-arg', ETCD_ARGS],
  ['kube-apiserver-arg', API_SERVER_ARGS],
  ['kube-controller-manager-arg', CONTROLLER_ARGS],
  ['kube-proxy-arg', PROXY_ARGS],
  ['kube-scheduler-arg', SCHEDULER_ARGS],
  ['kubelet-arg', KUBELET_ARGS],
])

/** Returns the pattern of a flag's harmless values, or undefined if it has none. */
export const harmlessValuesOf = (option: string, name: string): RegExp | undefined => {
  const args = HARMLESS_ARGS.get(option) ?? {}
  return Object.hasOwn(args, name) ? args[name] : undefined
}

/** Maps a pattern of harmless values to the type that the component parses, where the pattern implies a type. */
const TYPES_BY_PATTERN = new Map([
  [count, INTEGER],
  [duration, DURATION],
  [flag, BOOLEAN],
  [onlyFalse, BOOLEAN],
])

/** Returns why a component couldn't parse a flag's value, or null if it could or the type isn't known. */
export const argTypeError = (option: string, name: string, value: string): string | null => {
  const pattern = harmlessValuesOf(option, name)
  return typeMismatchOf(pattern && TYPES_BY_PATTERN.get(pattern), name, value)
}
