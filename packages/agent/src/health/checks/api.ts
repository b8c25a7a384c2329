import { X509Certificate } from 'node:crypto'
import { API_PORT, K3S_LAYOUT, TIME_LIMITS_MS } from '@drover/protocol'
import { mergeK3sConfigFiles } from '../../core/k3s/settings/config-file.ts'
import type { LoopbackResponse } from '../../host/loopback.ts'
import { absolutePath } from '../../host/path.ts'
import { readKubeVipAddress, readVipMarker } from '../../host/read/vip.ts'
import {
  type CheckResult,
  createChangeWatch,
  failed,
  type K3sCheck,
  type K3sContext,
  notApplicable,
  PASSED,
  PENDING,
  unknown,
} from '../check.ts'
import { API_CREDENTIALS, describeResponse } from '../kube-api.ts'
import { LeaseListSchema, LeaseSchema } from '../kube-objects.ts'

/** Explains a request that was rejected or got no response, if this host's client certificate is the cause. */
const checkCredentials = async (
  { host, role }: K3sContext,
  response: LoopbackResponse | null,
): Promise<CheckResult | null> => {
  if (response !== null && response.status !== 401) return null
  const subject = API_CREDENTIALS[role].cert
  const text = await host.files.text(subject)
  if (text === null) return failed('ClientCertificateRejected', { subject, evidence: 'the file is missing' })
  const { validTo } = new X509Certificate(text)
  if (Date.parse(validTo) < Date.now())
    return failed('CertificateExpired', { subject, evidence: `${subject} expired on ${validTo}` })
  return response === null ? null : failed('ClientCertificateRejected', { subject, evidence: 'HTTP 401' })
}

/** `/livez/ping` uses neither etcd nor the disk, so an API server that answers it is only slow, not down. */
const isAlive = async ({ api }: K3sContext): Promise<boolean> =>
  (await api.send('/livez/ping', { timeoutMs: TIME_LIMITS_MS.response / 2 }))?.status === 200

/** Checks this server's own API server. */
export const checkApi: K3sCheck = async (context) => {
  const response = await context.api.send('/readyz')
  if (response?.status === 200) return PASSED
  const names = [...(response?.body ?? '').matchAll(/^\[-\](\S+)/gm)].map(([, name]) => name)
  const evidence = `GET /readyz: ${describeResponse(response)}`
  if (names.length > 0) return failed('APIServerNotReady', { subject: names.join(', '), evidence })
  if (response === null && (await isAlive(context))) return unknown('APIServerSlow', { evidence })
  return (await checkCredentials(context, response)) ?? failed('APIServerNotAnswering', { evidence })
}

type Endpoint = { readonly url: string; readonly reason: string; readonly mayBeExternal?: true }

const endpointAt = (address: string, reason: string): Endpoint => ({
  url: `https://${address.includes(':') ? `[${address}]` : address}:${String(API_PORT)}`,
  reason,
})

/**
 * Returns the API endpoints that a host knows. The first `tls-san` in Drover's drop-in is the spec's
 * `apiEndpoint`, or else the server's own address, which kubeconfigs may use.
 */
const readEndpoints = async ({ host, role, api }: K3sContext): Promise<readonly Endpoint[]> => {
  if (role === 'agent') return [{ url: api.url, reason: 'ServersUnreachable' }]
  const { flags } = mergeK3sConfigFiles([(await host.files.text(absolutePath(K3S_LAYOUT.dropIn))) ?? ''])
  const [named, own] = ['tls-san', 'advertise-address'].map(
    (key) => flags.find(([name]) => name === key)?.[1],
  )
  const vip = (await readVipMarker(host))?.address ?? (await readKubeVipAddress(host))
  const atVip = vip === null ? [] : [endpointAt(vip, 'VirtualIPUnreachable')]
  if (named === undefined || named === vip) return atVip
  const first = endpointAt(named, 'EndpointUnreachable')
  return [...atVip, named === own ? first : { ...first, mayBeExternal: true }]
}

const checkEndpoint = async (context: K3sContext, { url, reason }: Endpoint): Promise<CheckResult> => {
  const response = await context.probes.requestAsNewClient({
    ...API_CREDENTIALS[context.role],
    url: `${url}/version`,
    timeoutMs: TIME_LIMITS_MS.response,
  })
  if (response?.status === 200) return PASSED
  const evidence = `GET ${url}/version: ${describeResponse(response)}`
  // The grace period covers a failover to another server.
  return (
    (await checkCredentials(context, response)) ?? failed(reason, { subject: url, evidence, graceMs: 10_000 })
  )
}

/**
 * Checks that the API answers at the cluster's endpoint, and on an agent through k3s's load balancer. An
 * `apiEndpoint` may be reachable only from outside the cluster, so a failure counts only after the endpoint
 * has answered this host once.
 */
export const createEndpointCheck = (): K3sCheck => {
  const answered = new Set<string>()
  return async (context) => {
    const results = await Promise.all(
      (await readEndpoints(context)).map(async (endpoint) => {
        const result = await checkEndpoint(context, endpoint)
        if (result.status === 'passed') answered.add(endpoint.url)
        return endpoint.mayBeExternal === true && !answered.has(endpoint.url)
          ? notApplicable(`${endpoint.url} has never answered from this host, and may be meant for outside`)
          : result
      }),
    )
    return (
      results.find(({ status }) => status === 'failed') ??
      results[0] ??
      notApplicable("this host's config names no endpoint")
    )
  }
}

const LEASE_NAMESPACES = '/apis/coordination.k8s.io/v1/namespaces'
const NODE_LEASES = `${LEASE_NAMESPACES}/kube-node-lease/leases`
const API_SERVER_LEASES = `${LEASE_NAMESPACES}/kube-system/leases?labelSelector=apiserver.kubernetes.io%2Fidentity`

/** Kubelets and API servers renew their Leases every 10 s. */
const WRITES_STALLED_MS = 25_000

/**
 * True if this host's own Lease was renewed recently. Its kubelet uses this host's clock, so the timestamp
 * can be trusted without waiting for a second renewal.
 */
const isRecent = (ownRenewTime = ''): boolean =>
  Math.abs(Date.now() - Date.parse(ownRenewTime)) < WRITES_STALLED_MS

/**
 * Checks that the API accepts writes, by watching a few Nodes' Leases advance. While this host's kubelet is
 * down it watches the API servers' own Leases, so that this isn't mistaken for a read-only datastore.
 */
export const createWritesCheck = (): K3sCheck => {
  const watch = createChangeWatch()
  return async (context) => {
    const { api, host, nodeName } = context
    const own = await api.get(`${NODE_LEASES}/${nodeName ?? '-'}`, LeaseSchema)
    const isRenewing = own !== null && (await host.kube.isKubeletHealthy())
    const path = isRenewing ? `${NODE_LEASES}?limit=5` : API_SERVER_LEASES
    const others = (await api.get(path, LeaseListSchema))?.items ?? []
    const { unchangedMs, hasChanged } = watch(JSON.stringify([own, others]), context)
    if (unchangedMs >= WRITES_STALLED_MS)
      return failed('WritesStalled', { evidence: 'no Lease has been renewed for more than 25 s' })
    return hasChanged || isRecent(own?.spec.renewTime) ? PASSED : PENDING
  }
}
