import { GATE_LOCKED_FROM } from './feature-gates.ts'

const count = /^\d{1,6}$/
const duration = /^\d{1,6}(?:ms|s|m|h)(?:\d{1,2}(?:s|m))?$/
const names = /^[A-Za-z0-9]+(?:,[A-Za-z0-9]+)*$/
const suites = /^TLS_[A-Z0-9_]+(?:,TLS_[A-Z0-9_]+)*$/
const tlsVersion = /^VersionTLS1[23]$/
const https = /^https:\/\/[A-Za-z0-9.-]{1,253}(?::\d{1,5})?(?:\/[A-Za-z0-9._~/-]{0,200})?$/
const claim = /^[A-Za-z0-9._:/-]{1,200}$/
const serverFile =
  /^\/var\/lib\/rancher\/k3s\/server\/(?:[A-Za-z0-9_-][A-Za-z0-9._-]*\/)*[A-Za-z0-9_-][A-Za-z0-9._-]*$/
const gate = `(?:${Object.keys(GATE_LOCKED_FROM).join('|')})`
const gates = new RegExp(`^${gate}=(?:true|false)(?:,${gate}=(?:true|false))*$`)

const flag = /^(?:true|false)$/
const off = /^false$/
const size = /^\d{1,5}(?:Ki|Mi|Gi)$/
const scheduler = /^[a-z]{2,8}$/
const proxyMode = /^(?:iptables|ipvs|nftables)$/
const resources = /^[a-z0-9.-]+=[0-9.]+(?:m|Ki|Mi|Gi|%)?(?:,[a-z0-9.-]+=[0-9.]+(?:m|Ki|Mi|Gi|%)?)*$/
const eviction = /^[a-z.A-Z]+<[0-9.]+(?:Ki|Mi|Gi|%)?(?:,[a-z.A-Z]+<[0-9.]+(?:Ki|Mi|Gi|%)?)*$/

/** An example value for each pattern. */
const VALUES: ReadonlyMap<RegExp, string> = new Map([
  [count, '100'],
  [duration, '30s'],
  [names, 'NodeRestriction'],
  [suites, 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'],
  [tlsVersion, 'VersionTLS12'],
  [https, 'https://login.example.org'],
  [claim, 'kubernetes'],
  [serverFile, '/var/lib/rancher/k3s/server/audit.yaml'],
  [gates, 'NodeSwap=true'],
  [flag, 'true'],
  [off, 'false'],
  [size, '10Mi'],
  [scheduler, 'rr'],
  [proxyMode, 'nftables'],
  [resources, 'memory=500Mi'],
  [eviction, 'memory.available<5%'],
])

/** Returns `flag=value` with a valid example value. */
export const argExample = (args: Readonly<Record<string, RegExp>>, name: string): string => {
  const pattern = args[name]
  return `${name}=${(pattern === undefined ? undefined : VALUES.get(pattern)) ?? ''}`
}

/**
 * The flags that a spec may pass to kube-apiserver: auditing, admission, OIDC, limits and ciphers. None
 * weakens authentication or authorization.
 */
export const API_SERVER_ARGS: Readonly<Record<string, RegExp>> = {
  'admission-control-config-file': serverFile,
  'audit-log-maxage': count,
  'audit-log-maxbackup': count,
  'audit-log-maxsize': count,
  'audit-log-path': serverFile,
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
  profiling: off,
  'request-timeout': duration,
  'service-account-extend-token-expiration': flag,
  'tls-cipher-suites': suites,
  'tls-min-version': tlsVersion,
}

export const CONTROLLER_ARGS: Readonly<Record<string, RegExp>> = {
  'feature-gates': gates,
  'node-monitor-grace-period': duration,
  'node-monitor-period': duration,
  profiling: off,
  'terminated-pod-gc-threshold': count,
  'tls-cipher-suites': suites,
  'tls-min-version': tlsVersion,
}

export const SCHEDULER_ARGS: Readonly<Record<string, RegExp>> = {
  'feature-gates': gates,
  profiling: off,
  'tls-cipher-suites': suites,
  'tls-min-version': tlsVersion,
}

/** The flags that a spec may pass to the kubelet. None opens its port to unauthenticated clients. */
export const KUBELET_ARGS: Readonly<Record<string, RegExp>> = {
  'container-log-max-files': count,
  'container-log-max-size': size,
  'eviction-hard': eviction,
  'eviction-minimum-reclaim': resources,
  'fail-cgroupv1': flag,
  'fail-swap-on': flag,
  'feature-gates': gates,
  'image-gc-high-threshold': count,
  'image-gc-low-threshold': count,
  'kube-reserved': resources,
  'max-pods': count,
  'node-status-update-frequency': duration,
  'pod-max-pids': count,
  'serialize-image-pulls': flag,
  'streaming-connection-idle-timeout': duration,
  'system-reserved': resources,
  'tls-cipher-suites': suites,
  'tls-min-version': tlsVersion,
}

export const PROXY_ARGS: Readonly<Record<string, RegExp>> = {
  'conntrack-max-per-core': count,
  'conntrack-min': count,
  'feature-gates': gates,
  'ipvs-scheduler': scheduler,
  'proxy-mode': proxyMode,
}
